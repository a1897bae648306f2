package dev.tidemark.controller.config;

import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionPolicy;
import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.RejectedException;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.jspecify.annotations.Nullable;

/**
 * Validates the commit rules that one request sets, and derives the topic configs to store. Throws
 * {@link RejectedException}.
 */
public final class CommitConfigRules {
  private static final String MIN_ISR = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

  private final MetadataImage image;
  private final PartitionPolicy policy;
  private int switchedPartitions;

  public CommitConfigRules(MetadataImage image, PartitionPolicy policy) {
    this.image = image;
    this.policy = policy;
  }

  /** Checks a new topic and completes its {@code configs}. */
  public void onCreate(String topic, int replicationFactor, Map<String, String> configs) {
    rejectDraining(configs.get(CommitConfig.DRAINING), null);
    if (CommitConfig.of(configs).isQuorum()) {
      configs.putIfAbsent(MIN_ISR, defaultMinIsr());
      checkQuorum(topic, replicationFactor, configs);
    }
  }

  /**
   * Checks a change and rewrites {@code proposed}. Turning quorum commit off keeps the slack and
   * marks the topic as draining; the switch completes later.
   */
  void onAlter(
      TopicImage topic, Map<String, String> current, Map<String, @Nullable String> proposed) {
    rejectDraining(proposed.get(CommitConfig.DRAINING), current.get(CommitConfig.DRAINING));
    CommitConfig before = CommitConfig.of(current);
    CommitConfig wanted = CommitConfig.of(proposed);
    if (before.isQuorum() && !wanted.isQuorum()) {
      proposed.put(CommitConfig.SLACK, current.get(CommitConfig.SLACK));
      proposed.put(CommitConfig.DRAINING, "true");
    } else if (!before.isQuorum() && wanted.isQuorum()) {
      proposed.putIfAbsent(MIN_ISR, defaultMinIsr());
      checkQuorum(topic.name(), fewestReplicas(topic), proposed);
      requireFullIsrs(topic);
    } else if (before.slack() != wanted.slack()) {
      throw invalid(
          "%s of %s cannot change from %d to %d in one step: run '%s' first."
              .formatted(
                  CommitConfig.SLACK,
                  topic.name(),
                  before.slack(),
                  wanted.slack(),
                  SuggestedCommand.of("topic alter", topic.name(), "--commit isr")));
    } else if (wanted.isQuorum() && !wanted.draining()) {
      checkQuorum(topic.name(), fewestReplicas(topic), proposed);
    }
    if (!CommitConfig.of(proposed).equals(before)) {
      countSwitch(topic);
    }
  }

  /**
   * The cluster's min ISR. It is copied into a quorum commit topic's own configs, so that a later
   * change of the default cannot break the topic's rule.
   */
  private String defaultMinIsr() {
    return String.valueOf(policy.minInsyncReplicas(image, ""));
  }

  private static void rejectDraining(@Nullable String proposed, @Nullable String current) {
    if (proposed != null && !proposed.equals(current)) {
      throw invalid(
          "Only the controller sets %s: set %s=0 to return to the ISR rule."
              .formatted(CommitConfig.DRAINING, CommitConfig.SLACK));
    }
  }

  private void checkQuorum(
      String topic, int replicas, Map<String, ? extends @Nullable String> configs) {
    if (Topic.isInternal(topic)) {
      throw invalid("The internal topic " + topic + " cannot use quorum commit.");
    }
    if (!PartitionPolicy.isElrEnabled(image)) {
      throw invalid(
          "Quorum commit needs eligible leader replicas: raise the feature %s to 1."
              .formatted(EligibleLeaderReplicasVersion.FEATURE_NAME));
    }
    String value = configs.get(MIN_ISR);
    if (value == null) {
      throw invalid(
          "%s uses quorum commit and needs its own %s: set another value instead."
              .formatted(topic, MIN_ISR));
    }
    int minIsr = Integer.parseInt(value.trim());
    int slack = CommitConfig.of(configs).slack();
    if (minIsr < 2) {
      throw invalid(
          "Quorum commit needs %s of at least 2, but %s would have %d."
              .formatted(MIN_ISR, topic, minIsr));
    }
    if (minIsr > replicas - slack) {
      throw invalid(
          "%s=%d and %s=%d need %d replicas, but %s has %d: lower one of them, or add replicas."
              .formatted(
                  MIN_ISR,
                  minIsr,
                  CommitConfig.SLACK,
                  slack,
                  (long) minIsr + slack,
                  topic,
                  replicas));
    }
  }

  /** A reassignment may complete or be cancelled, so use the smaller of the two replica counts. */
  private static int fewestReplicas(TopicImage topic) {
    return topic.partitions().values().stream()
        .mapToInt(state ->
            state.replicas.length
                - Math.max(state.addingReplicas.length, state.removingReplicas.length))
        .min()
        .orElse(0);
  }

  private static void requireFullIsrs(TopicImage topic) {
    new TreeMap<>(topic.partitions())
        .forEach((index, state) -> {
          if (!state.hasLeader() || state.isr.length < state.replicas.length) {
            throw invalid(
                "Switching to quorum commit needs a leader and a full ISR, but %s-%d has the ISR %s of %s: retry when all replicas are in sync."
                    .formatted(
                        topic.name(),
                        index,
                        Replicas.toList(state.isr),
                        Replicas.toList(state.replicas)));
          }
        });
  }

  /**
   * Limits the partitions whose rule one request switches, because the configs and the new leader
   * epochs must fit into one metadata batch.
   */
  private void countSwitch(TopicImage topic) {
    if (switchedPartitions + topic.partitions().size() > MetadataDraft.MAX_CHANGES) {
      throw new RejectedException(
          Errors.POLICY_VIOLATION,
          "A request may switch the commit rule of up to %d partitions: switch fewer topics at once, or copy a larger topic to a new one."
              .formatted(MetadataDraft.MAX_CHANGES));
    }
    switchedPartitions += topic.partitions().size();
  }

  private static RejectedException invalid(String message) {
    return new RejectedException(Errors.INVALID_CONFIG, message);
  }
}
