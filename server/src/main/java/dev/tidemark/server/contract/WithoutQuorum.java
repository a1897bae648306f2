package dev.tidemark.server.contract;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a topic's configs promise while no controller is active. The component names are JSON
 * fields.
 *
 * @param serves whether all its partitions can keep serving
 * @param exception the case in which that breaks the single-writer promise; null if it adds none
 */
public record WithoutQuorum(boolean serves, String statement, @Nullable String exception) {
  private static final String SILENT_REPLICAS =
      "A leader that is cut off together with the followers that a commit needs keeps acknowledging writes and issuing fencing tokens."
          + " Stop those brokers before you force or allow an unclean election, recreate the topic, or promote a mirror of it.";

  static WithoutQuorum of(TopicRules rules, List<PartitionFacts> partitions, BrokerFacts brokers) {
    if (!brokers.lease()) {
      return new WithoutQuorum(true, "leaders keep serving, without a proof that they lead", null);
    }
    if (rules.uncleanElection()) {
      return new WithoutQuorum(false, "leaders stop, since unclean elections are allowed", null);
    }
    boolean usesRounds =
        brokers.rounds() && partitions.stream().anyMatch(one -> one.replicas().size() > 1);
    String exception = usesRounds ? SILENT_REPLICAS : null;
    if (partitions.stream().anyMatch(one -> one.replicationFactor() == 1)) {
      return new WithoutQuorum(false, "a partition with one replica stops", exception);
    }
    if (!usesRounds) {
      return new WithoutQuorum(
          false,
          "leaders stop, since tidemark.leader.lease is strict or tidemark.version is below 4",
          null);
    }
    return new WithoutQuorum(
        true,
        "a partition serves while its ISR has at least %d members and %s"
            .formatted(
                Math.max(2, partitions.stream().mapToInt(rules::requiredIsr).max().orElseThrow()),
                rules.slack() == 0 ? "all of them respond" : "those that a commit needs respond"),
        exception);
  }
}
