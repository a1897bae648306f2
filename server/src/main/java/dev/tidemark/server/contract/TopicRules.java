package dev.tidemark.server.contract;

import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.protocol.TopicLink;
import java.util.List;
import java.util.Map;

/**
 * The topic configs that a contract depends on.
 *
 * @param slack how many followers a commit does not wait for; 0 if commits wait for the whole ISR
 * @param maxStalenessMs -1 without a bound
 * @param targetReplicas the replication factor to which the topic grows by itself, or 0
 */
public record TopicRules(
    int minIsr,
    int slack,
    boolean uncleanElection,
    boolean syncs,
    long maxStalenessMs,
    boolean confirmByRound,
    TopicLink link,
    int targetReplicas) {
  static final String MIN_ISR = "min.insync.replicas";
  static final String SLACK = "tidemark.commit.slack";
  static final String UNCLEAN = "unclean.leader.election.enable";
  static final String FLUSH = "flush.messages";

  /** The keys that {@link #of} reads. */
  public static final List<String> KEYS =
      List.of(
          MIN_ISR,
          SLACK,
          UNCLEAN,
          FLUSH,
          ReadConfig.MAX_STALENESS_MS,
          ReadConfig.CONFIRM,
          TopicLink.NAME,
          TopicLink.STATE,
          DefaultReplicaMarks.TARGET);

  /** Parses a topic's effective configs, which include the defaults of cluster and broker. */
  public static TopicRules of(Map<String, String> configs) {
    return new TopicRules(
        Integer.parseInt(configs.getOrDefault(MIN_ISR, "1").strip()),
        Integer.parseInt(configs.getOrDefault(SLACK, "0").strip()),
        Boolean.parseBoolean(configs.getOrDefault(UNCLEAN, "false").strip()),
        configs.getOrDefault(FLUSH, "").strip().equals("1"),
        Long.parseLong(configs.getOrDefault(ReadConfig.MAX_STALENESS_MS, "-1").strip()),
        configs.getOrDefault(ReadConfig.CONFIRM, "").strip().equals("round"),
        TopicLink.of(configs),
        DefaultReplicaMarks.targetOf(configs));
  }

  /**
   * Returns the minimum number of replicas that hold a record acknowledged with {@code acks=all}.
   */
  public int minCopies(PartitionFacts partition) {
    return Math.min(minIsr, partition.replicationFactor());
  }

  /** Returns the ISR size that {@code acks=all} needs, assuming that every replica is eligible. */
  public int requiredIsr(PartitionFacts partition) {
    return Math.max(minCopies(partition), slack == 0 ? 0 : partition.replicationFactor() - slack);
  }

  /**
   * Returns how many replicas an {@code acks=all} write reaches with this ISR; 0 if it is rejected.
   */
  public int copiesNow(PartitionFacts partition) {
    int isr = partition.isr().size();
    return partition.leader() < 0 || isr < requiredIsr(partition)
        ? 0
        : Math.max(minCopies(partition), isr - slack);
  }
}
