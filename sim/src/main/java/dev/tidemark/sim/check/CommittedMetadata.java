package dev.tidemark.sim.check;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.CommitConfig;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The newest committed metadata image on any node, which is the state that the controller acts on.
 */
@SuppressWarnings("ReferenceEquality") // images share their unchanged parts
final class CommittedMetadata {
  private static final int MAX_CHANGES_PER_SECOND = 50;

  private record Second(LogId id, long number) {}

  private final Map<Second, Integer> changes = new HashMap<>();
  private final Violations violations;
  private final Listener listener;
  private final Map<LogId, PartitionRegistration> partitions = new HashMap<>();
  private final Map<LogId, List<PartitionRegistration>> states = new HashMap<>();

  /**
   * Kept because a node with stale metadata may serve a deleted topic's replica after the topic's
   * configs are gone, or belong to a new topic of that name.
   */
  private final Map<Uuid, Map<String, String>> configsOfDeletedTopics = new HashMap<>();

  private final Map<Long, MetadataImage> imagesByOffset = new HashMap<>();
  private MetadataImage newest = MetadataImage.EMPTY;
  private IntPredicate isHealthy = broker -> false;

  /** Notified of each new or changed partition. */
  interface Listener {
    void onPartition(LogId id, PartitionRegistration current);
  }

  CommittedMetadata(Violations violations, Listener listener) {
    this.violations = violations;
    this.listener = listener;
  }

  /** The state of a partition; null if there is none. */
  @Nullable PartitionRegistration partition(LogId id) {
    return partitions.get(id);
  }

  /** All observed states of a partition, oldest first. */
  List<PartitionRegistration> states(LogId id) {
    return states.getOrDefault(id, List.of());
  }

  int slack(LogId id) {
    return CommitConfig.of(configs(id)).slack();
  }

  String config(LogId id, String key, String defaultValue) {
    return configs(id).getOrDefault(key, defaultValue);
  }

  private Map<String, String> configs(LogId id) {
    Map<String, String> last = configsOfDeletedTopics.get(id.topicId());
    return last != null ? last : configsIn(newest, id.topic());
  }

  private static Map<String, String> configsIn(MetadataImage image, String topic) {
    return image
        .configs()
        .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic));
  }

  boolean allowsUncleanElection(LogId id) {
    return Boolean.parseBoolean(
        config(id, TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false"));
  }

  MetadataImage newest() {
    return newest;
  }

  /** Equal logs do not make equal images if a node skips a batch or loads a wrong snapshot. */
  private void requireSameAsOthers(MetadataImage image) {
    MetadataImage first = imagesByOffset.putIfAbsent(image.offset(), image);
    if (first != null
        && !(first.topics().equals(image.topics())
            && first.cluster().equals(image.cluster())
            && first.configs().equals(image.configs()))) {
      violations.add(
          Invariant.METADATA_MATCHING,
          "two nodes have different topics, brokers or configs at offset " + image.offset());
    }
  }

  /** Checks a node's new committed image. */
  void onImage(MetadataImage image) {
    requireSameAsOthers(image);
    if (image.offset() <= newest.offset()) {
      return;
    }
    MetadataImage before = newest;
    newest = image;
    if (image.cluster() != before.cluster()) {
      image
          .cluster()
          .brokers()
          .values()
          .forEach(current -> compare(before.cluster().broker(current.id()), current));
    }
    if (image.topics() != before.topics()) {
      for (TopicImage topic : before.topics().topicsById().values()) {
        if (image.topics().getTopic(topic.id()) == null) {
          configsOfDeletedTopics.put(topic.id(), configsIn(before, topic.name()));
        }
      }
      for (TopicImage topic : image.topics().topicsByName().values()) {
        if (topic != before.topics().getTopic(topic.id())) {
          topic.partitions().forEach((index, current) -> compare(topic, index, current));
        }
      }
    }
  }

  private void compare(@Nullable BrokerRegistration before, BrokerRegistration current) {
    if (before != null
        && before.epoch() == current.epoch()
        && !before.fenced()
        && current.fenced()
        && isHealthy.test(current.id())) {
      violations.add(
          Invariant.NEEDLESS_FENCING,
          "broker %d is fenced, although no fault has hit it".formatted(current.id()));
    }
  }

  /** Sets the brokers that must not be fenced. */
  void setHealthy(IntPredicate brokers) {
    isHealthy = brokers;
  }

  private void compare(TopicImage topic, int index, PartitionRegistration current) {
    LogId id = new LogId(topic.name(), index, topic.id());
    PartitionRegistration before = partitions.put(id, current);
    if (current.equals(before)) {
      return;
    }
    if (before != null) {
      if (current.leaderEpoch < before.leaderEpoch
          || current.partitionEpoch < before.partitionEpoch) {
        violations.add(Invariant.MONOTONIC_EPOCHS, id + " was " + before + " and is " + current);
      }
      // If the image has several changes at once, the intermediate states are unknown.
      if (current.partitionEpoch == before.partitionEpoch + 1
          && current.leader >= 0
          && current.leader != before.leader
          && !allowsUncleanElection(id)
          && !mayLead(before, current, slack(id))) {
        violations.add(Invariant.CLEAN_ELECTION, id + " was " + before + " and is " + current);
      }
    }
    if (changes.merge(new Second(id, violations.nowMs() / 1_000), 1, Integer::sum)
        == MAX_CHANGES_PER_SECOND) {
      violations.add(Invariant.NO_EPOCH_STORM, id + " is " + current);
    }
    states.computeIfAbsent(id, key -> new ArrayList<>()).add(current);
    listener.onPartition(id, current);
  }

  List<LogId> withoutEnoughEligibleReplicas() {
    return partitions.entrySet().stream()
        .filter(one -> !one.getValue().hasLeader())
        .filter(one -> one.getValue().isr.length + one.getValue().elr.length <= slack(one.getKey()))
        .map(Map.Entry::getKey)
        .sorted(Comparator.comparing(LogId::topic).thenComparingInt(LogId::partition))
        .toList();
  }

  /**
   * Describes the partitions that have no leader, are under-replicated, or are being reassigned.
   */
  List<String> notInSync() {
    return describe(one ->
        one.leader < 0
            || one.isr.length != one.replicas.length
            || one.addingReplicas.length + one.removingReplicas.length > 0);
  }

  /** Describes the partitions with a replica that a failed log directory keeps from elections. */
  List<String> inOfflineDirectories() {
    return describe(
        one -> Arrays.stream(one.replicas).anyMatch(id -> isOffline(id, one.directory(id))));
  }

  private boolean isOffline(int brokerId, Uuid directory) {
    BrokerRegistration broker = newest.cluster().broker(brokerId);
    return broker != null && !broker.hasOnlineDir(directory);
  }

  private List<String> describe(Predicate<PartitionRegistration> which) {
    List<String> found = new ArrayList<>();
    for (TopicImage topic : newest.topics().topicsByName().values()) {
      topic
          .partitions()
          .forEach((index, one) -> {
            if (which.test(one)) {
              found.add(topic.name() + "-" + index + " " + one);
            }
          });
    }
    return found;
  }

  /**
   * Whether the new leader was a valid choice in a clean election. A replica outside the ISR and
   * ELR may lead only once the two together have no more members than the slack; the election
   * itself may remove one more member. The {@code leader-completeness} invariant checks separately
   * that the leader has all committed records.
   */
  private static boolean mayLead(
      PartitionRegistration before, PartitionRegistration current, int slack) {
    return contains(before.isr, current.leader)
        || contains(before.elr, current.leader)
        || (before.isr.length + before.elr.length <= slack + 1
            && current.elr.length == 0
            && current.leaderRecoveryState == LeaderRecoveryState.RECOVERING);
  }

  static boolean contains(int[] brokers, int broker) {
    for (int one : brokers) {
      if (one == broker) {
        return true;
      }
    }
    return false;
  }
}
