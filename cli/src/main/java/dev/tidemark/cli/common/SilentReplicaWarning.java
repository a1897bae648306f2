package dev.tidemark.cli.common;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/** Warns of replicas that may go on serving a partition after its unclean election. */
public final class SilentReplicaWarning {
  private SilentReplicaWarning() {}

  /** Empty unless two replicas are silent, since a leader without a lease needs a follower. */
  public static Optional<String> of(
      TopicPartition partition, List<Integer> replicas, Collection<Integer> liveBrokers) {
    List<Integer> silent = replicas.stream().filter(id -> !liveBrokers.contains(id)).toList();
    return silent.size() < 2
        ? Optional.empty()
        : Optional.of(
            "The replicas of %s on brokers %s are silent. If they still run and reach each other, they can acknowledge writes that an unclean election loses; make sure that they are stopped."
                .formatted(partition, silent));
  }
}
