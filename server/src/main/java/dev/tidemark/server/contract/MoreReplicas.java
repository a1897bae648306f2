package dev.tidemark.server.contract;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.DefaultReplicationFactor;

/** The remedy for a topic that has too few replicas, and the command that goes with it. */
public record MoreReplicas(String remedy, String command) {
  /**
   * A topic that grows by itself is not told a number: the command would fail for the same lack of
   * space, or keep the topic at that number for good.
   *
   * @param smallest the partition with the fewest replicas
   * @param wanted the replication factor that would end the finding
   */
  public static MoreReplicas of(
      String topic, TopicRules rules, PartitionFacts smallest, int wanted, int brokers) {
    if (!smallest.adding().isEmpty()) {
      return new MoreReplicas(
          "Wait for the replicas that are being added.", "tidemark topic moves");
    }
    int target = rules.targetReplicas();
    if (target > smallest.replicationFactor()) {
      return brokers < Math.min(target, DefaultReplicationFactor.PREFERRED)
          ? new MoreReplicas(
              "Add brokers. It then gains replicas by itself.", "tidemark broker list")
          : new MoreReplicas(
              "It gains replicas by itself, once enough brokers have space for them. See what is missing.",
              "tidemark healing");
    }
    return brokers > smallest.replicationFactor()
        ? new MoreReplicas(
            "Add replicas.",
            SuggestedCommand.of(
                "topic set-replication-factor " + Math.min(wanted, brokers), topic, "--wait"))
        : new MoreReplicas("Add brokers, then replicas.", "tidemark broker list");
  }
}
