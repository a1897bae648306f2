package dev.tidemark.server.dashboard;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.ConfigRules;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.server.contract.BrokerFacts;
import dev.tidemark.server.contract.Contract;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.contract.TopicRules;
import dev.tidemark.server.http.HttpAddresses;
import dev.tidemark.server.http.HttpException;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * The data that the dashboard derives from cluster metadata. It is computed once per metadata
 * change, not once per poll.
 */
final class ClusterLayout {
  private static final int MAX_WARNINGS = 50;

  private final MetadataImage image;
  private final BrokerConfig config;
  private final List<Partition> partitions = new ArrayList<>();
  private final List<Finding> warnings = new ArrayList<>();
  private final Map<Integer, Integer> leaderCounts = new HashMap<>();
  private final Map<String, TopicLayout> topics = new LinkedHashMap<>();
  private final Totals totals;

  /** {@code name} is {@code topic-index}. */
  record Partition(String name, String topic, PartitionFacts facts) {
    TopicPartition id() {
      return new TopicPartition(topic, facts.partition());
    }

    boolean offline() {
      return facts.leader() < 0;
    }

    boolean underReplicated() {
      return facts.isr().size() < facts.replicationFactor();
    }
  }

  record TopicCounts(
      String name,
      boolean internal,
      int partitions,
      int replicationFactor,
      long offline,
      long underReplicated) {}

  record TopicLayout(
      String name,
      TopicCounts counts,
      List<PartitionFacts> partitions,
      TopicRules rules,
      Contract contract) {}

  /** Includes the internal topics. */
  record Totals(int topics, int partitions, long offline, long underReplicated, int warnings) {}

  ClusterLayout(MetadataImage image, BrokerConfig config) {
    this.image = image;
    this.config = config;
    Map<Integer, String> racks = new HashMap<>();
    brokers().forEach(broker -> racks.put(broker.id(), broker.rack().orElse("")));
    BrokerFacts brokers =
        new BrokerFacts(
            racks,
            true,
            config.cluster().leaderLease(),
            !config.cluster().isLeaseStrict() && ClusterFeatures.hasReplicaRounds(image),
            config.readsFromNearestReplica());
    EffectiveConfigs configs = new EffectiveConfigs(config.nodeId(), config.texts());
    image.topics().topicsByName().values().stream()
        .sorted(
            Comparator.comparing((TopicImage topic) -> topic.name().startsWith("_"))
                .thenComparing(TopicImage::name))
        .forEach(topic -> add(topic, configs, brokers));
    warnings.sort(Comparator.comparing(Finding::severity));
    totals =
        new Totals(
            image.topics().topicsByName().size(),
            partitions.size(),
            partitions.stream().filter(Partition::offline).count(),
            partitions.stream().filter(Partition::underReplicated).count(),
            warnings.size());
  }

  private void add(TopicImage topic, EffectiveConfigs configs, BrokerFacts brokers) {
    List<PartitionFacts> all = new ArrayList<>();
    new TreeMap<>(topic.partitions())
        .forEach((index, state) -> {
          PartitionFacts facts =
              new PartitionFacts(
                  index,
                  state.leader,
                  state.leaderEpoch,
                  Replicas.toList(state.replicas),
                  Replicas.toList(state.isr),
                  Replicas.toList(state.addingReplicas));
          all.add(facts);
          partitions.add(new Partition(topic.name() + "-" + index, topic.name(), facts));
          leaderCounts.merge(state.leader, 1, Integer::sum);
        });
    Map<String, String> values = new HashMap<>();
    for (String key : TopicRules.KEYS) {
      configs.ofTopic(image, topic.name(), key).stream()
          .findFirst()
          .ifPresent(level -> values.put(key, level.value()));
    }
    ReplicaTargets.described(image, topic, config.texts())
        .ifPresent(target -> values.put(DefaultReplicaMarks.TARGET, String.valueOf(target)));
    if (!all.isEmpty()) {
      TopicRules rules = TopicRules.of(values);
      Contract contract = Contract.of(topic.name(), rules, all, brokers);
      List<Partition> own = partitions.subList(partitions.size() - all.size(), partitions.size());
      TopicCounts counts =
          new TopicCounts(
              topic.name(),
              Topic.isInternal(topic.name()),
              all.size(),
              all.get(0).replicationFactor(),
              own.stream().filter(Partition::offline).count(),
              own.stream().filter(Partition::underReplicated).count());
      topics.put(topic.name(), new TopicLayout(topic.name(), counts, all, rules, contract));
      contract.warnings().stream()
          .filter(finding -> finding.severity() != Finding.Severity.INFO)
          .forEach(warnings::add);
    }
  }

  @SuppressWarnings("ReferenceEquality") // an image reuses the parts that have not changed
  boolean isCurrent(MetadataImage now) {
    return now.topics() == image.topics()
        && now.configs() == image.configs()
        && now.cluster() == image.cluster();
  }

  List<BrokerRegistration> brokers() {
    return List.copyOf(new TreeMap<>(image.cluster().brokers()).values());
  }

  @Nullable Node address(BrokerRegistration broker) {
    return InterBrokerListener.of(broker, config.cluster().interBrokerListener());
  }

  @Nullable String httpUrl(int brokerId) {
    return HttpAddresses.url(image, config, brokerId);
  }

  int leaderCount(int brokerId) {
    return leaderCounts.getOrDefault(brokerId, 0);
  }

  /** Only its topics, configs and brokers are current. */
  MetadataImage image() {
    return image;
  }

  Set<Integer> brokerIds() {
    return image.cluster().brokers().keySet();
  }

  List<TopicLayout> topics() {
    return List.copyOf(topics.values());
  }

  /** Throws a 404 error if there is no such topic. */
  TopicLayout requireTopic(String name) {
    TopicLayout topic = topics.get(name);
    if (topic == null) {
      throw unknown("topic " + name);
    }
    return topic;
  }

  private static HttpException unknown(String what) {
    return new HttpException(
        HttpResponseStatus.NOT_FOUND,
        Errors.UNKNOWN_TOPIC_OR_PARTITION.name(),
        "There is no " + what + ".");
  }

  /** Empty if there is no such topic. */
  Stream<TopicPartition> partitionsOf(String topic) {
    return Stream.ofNullable(topics.get(topic))
        .flatMap(one -> one.partitions().stream())
        .map(one -> new TopicPartition(topic, one.partition()));
  }

  /** The partition of a coordinator's topic that holds a group or transactional id. */
  TopicPartition partitionFor(String topic, String key) {
    return new TopicPartition(
        topic, Utils.abs(key.hashCode()) % requireTopic(topic).partitions().size());
  }

  /** Includes -1 if a partition has no leader. */
  Set<Integer> leadersOf(String topic) {
    return partitionsOf(topic).map(this::leader).collect(Collectors.toSet());
  }

  /** Returns -1 without a leader. Throws a 404 error if there is no such partition. */
  int leader(TopicPartition partition) {
    List<PartitionFacts> all = requireTopic(partition.topic()).partitions();
    if (partition.partition() >= all.size()) {
      throw unknown("partition " + partition);
    }
    return all.get(partition.partition()).leader();
  }

  int requireLeader(TopicPartition partition) {
    int leader = leader(partition);
    if (leader < 0) {
      throw HttpException.unavailable(Errors.LEADER_NOT_AVAILABLE, partition + " has no leader.");
    }
    return leader;
  }

  Totals totals() {
    return totals;
  }

  List<Finding> warnings() {
    return warnings.subList(0, Math.min(MAX_WARNINGS, warnings.size()));
  }

  /**
   * Returns the partitions whose name contains {@code filter}: offline or unconfirmed ones first,
   * then under-replicated or lagging ones, then the rest. Internal topics are omitted unless {@code
   * topic} or the filter selects them.
   *
   * @param topic empty for all topics
   */
  List<Partition> matching(
      String topic, String filter, Set<String> lagging, Set<String> unconfirmed) {
    List<Partition> first = new ArrayList<>();
    List<Partition> second = new ArrayList<>();
    List<Partition> rest = new ArrayList<>();
    for (Partition one : partitions) {
      boolean troubled = one.offline() || one.underReplicated() || lagging.contains(one.name());
      boolean selected =
          topic.isEmpty()
              ? !filter.isEmpty() || !Topic.isInternal(one.topic())
              : one.topic().equals(topic);
      if (selected && one.name().contains(filter)) {
        (one.offline() || unconfirmed.contains(one.name()) ? first : troubled ? second : rest)
            .add(one);
      }
    }
    first.addAll(second);
    first.addAll(rest);
    return first;
  }

  /** A topic's effective config on this broker, or the default for a null topic. */
  String configOf(@Nullable String topic, String key) {
    var levels = new EffectiveConfigs(config.nodeId(), config.texts()).ofTopic(image, topic, key);
    return levels.isEmpty()
        ? new ConfigRules(Map.of()).defaultOf(ConfigResource.Type.TOPIC, key)
        : levels.get(0).value();
  }
}
