package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;
import static java.util.Objects.requireNonNull;

import dev.tidemark.protocol.TopicLink;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * A topic of either cluster.
 *
 * @param id zero if the cluster has no topic ids
 * @param configs the effective configs
 * @param explicitKeys the configs that are set on the topic itself
 */
public record TopicFacts(
    String name,
    Uuid id,
    int partitions,
    int replicationFactor,
    Map<String, String> configs,
    Set<String> explicitKeys) {
  static final String MESSAGE_FORMAT = "message.format.version";
  private static final Pattern OLD_FORMAT = Pattern.compile("0[.](8|9|10)([.-].*)?");

  /** The names of a cluster's topics that the caller may see. {@code side} names it in errors. */
  public static Set<String> names(Admin admin, String side)
      throws IOException, InterruptedException {
    return new TreeSet<>(await("list the topics of " + side, admin.listTopics().names()));
  }

  /** Describes topics, by name. Reports those that it may not describe, and omits deleted ones. */
  public static SortedMap<String, TopicFacts> describe(
      Admin admin, String side, Collection<String> names, Consumer<String> denied)
      throws IOException, InterruptedException {
    return describe(admin, side, names, name -> true, denied);
  }

  /** Leaves the configs of other topics than {@code withConfigs} empty. */
  public static SortedMap<String, TopicFacts> describe(
      Admin admin,
      String side,
      Collection<String> names,
      Predicate<String> withConfigs,
      Consumer<String> denied)
      throws IOException, InterruptedException {
    var descriptions = admin.describeTopics(names).topicNameValues();
    var configs =
        admin
            .describeConfigs(names.stream().filter(withConfigs).map(TopicFacts::resource).toList())
            .values();
    SortedMap<String, TopicFacts> topics = new TreeMap<>();
    for (String name : names) {
      try {
        TopicDescription topic =
            await(
                "describe %s in %s".formatted(name, side), requireNonNull(descriptions.get(name)));
        Config config =
            !withConfigs.test(name)
                ? new Config(List.of())
                : await(
                    "read the configs of %s in %s".formatted(name, side),
                    requireNonNull(configs.get(resource(name))));
        Map<String, String> values = new TreeMap<>();
        config.entries().stream()
            .filter(one -> one.value() != null)
            .forEach(one -> values.put(one.name(), one.value()));
        Uuid id = Objects.requireNonNullElse(topic.topicId(), Uuid.ZERO_UUID);
        Set<String> explicit =
            config.entries().stream()
                .filter(one -> one.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .map(ConfigEntry::name)
                .collect(Collectors.toSet());
        int replicas =
            topic.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(0);
        topics.put(
            name, new TopicFacts(name, id, topic.partitions().size(), replicas, values, explicit));
      } catch (IOException e) {
        if (e.getCause() instanceof AuthorizationException) {
          denied.accept(e.getMessage());
        } else if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
          throw e;
        }
      }
    }
    return topics;
  }

  public static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  public TopicLink link() {
    return TopicLink.of(configs);
  }

  public boolean isTiered() {
    return Boolean.parseBoolean(configs.get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG));
  }

  /** Whether new records get a format from before Kafka 0.11. */
  public boolean hasOldMessageFormat() {
    return OLD_FORMAT.matcher(configs.getOrDefault(MESSAGE_FORMAT, "")).matches();
  }

  public boolean isMirrorOf(String link) {
    return link().isMirror() && link().name().equals(link);
  }

  /** Whether this topic was created or reversed to follow that very topic of the source. */
  public boolean follows(TopicFacts source) {
    List<Uuid> origins = link().origins();
    return !origins.isEmpty()
        && (origins.get(0).equals(source.id) || origins.get(0).equals(Uuid.ZERO_UUID));
  }

  /** The configs that make a topic of another cluster a mirror of this one. */
  public Map<String, String> mirrorConfigs(String link) {
    return link().mirrorConfigs(link, id);
  }

  public List<TopicPartition> topicPartitions() {
    return IntStream.range(0, partitions)
        .mapToObj(index -> new TopicPartition(name, index))
        .toList();
  }

  public static List<TopicPartition> partitionsOf(Collection<TopicFacts> topics) {
    return topics.stream().flatMap(topic -> topic.topicPartitions().stream()).toList();
  }
}
