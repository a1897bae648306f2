package dev.tidemark.server.contract;

import static dev.tidemark.server.contract.TopicRules.FLUSH;
import static dev.tidemark.server.contract.TopicRules.MIN_ISR;
import static dev.tidemark.server.contract.TopicRules.SLACK;
import static dev.tidemark.server.contract.TopicRules.UNCLEAN;

import dev.tidemark.metadata.ReadConfig;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A topic's four guarantees (durability, ordering, freshness and single writer), evaluated for its
 * weakest partition. The component names are JSON fields.
 *
 * @param durability one entry each for acks 0, 1 and all
 * @param maxStalenessMs the staleness bound of Fetch responses; -1 for none
 * @param copiesNow how many replicas an {@code acks=all} write reaches now; 0 if it is rejected
 * @param warnings the worst first
 */
public record Contract(
    String topic,
    List<Durability> durability,
    Promise ordering,
    Promise freshness,
    Promise singleWriter,
    WithoutQuorum withoutQuorum,
    long maxStalenessMs,
    int copiesNow,
    List<Finding> warnings) {
  /**
   * One guarantee: whether it holds in full, its description, and the configs that determine it.
   */
  public record Promise(boolean kept, String statement, String enforcedBy) {}

  /**
   * What an acknowledgement guarantees for one {@code acks} setting.
   *
   * @param brokerLosses how many brokers can be lost with their disks; -1 for {@code acks=0}
   */
  public record Durability(
      String acks,
      int brokerLosses,
      boolean survivesPowerLoss,
      String statement,
      String enforcedBy,
      String weakestLink) {}

  /** Evaluates a topic with at least one partition. */
  public static Contract of(
      String topic, TopicRules rules, List<PartitionFacts> partitions, BrokerFacts brokers) {
    PartitionFacts smallest =
        Collections.min(partitions, Comparator.comparingInt(PartitionFacts::replicationFactor));
    List<Finding> warnings = new WeakLinks(topic, rules, brokers).find(partitions, smallest);
    List<Durability> durability =
        List.of(
            new Durability(
                "0", -1, false, "none", "acks=0", "The producer never learns of a failed write."),
            new Durability(
                "1",
                0,
                false,
                "survives no broker loss",
                "acks=1",
                "A record is acknowledged while only the leader has it."),
            acksAll(rules, smallest, warnings));
    WithoutQuorum withoutQuorum = WithoutQuorum.of(rules, partitions, brokers);
    if (rules.link().isMirror()) {
      return MirrorContract.of(topic, rules, durability, withoutQuorum, partitions, warnings);
    }
    return new Contract(
        topic,
        durability,
        ordering(rules),
        freshness(rules, brokers),
        singleWriter(brokers, withoutQuorum),
        withoutQuorum,
        rules.maxStalenessMs(),
        partitions.stream().mapToInt(rules::copiesNow).min().orElseThrow(),
        warnings);
  }

  /** Returns the durability for {@code "0"}, {@code "1"} or {@code "all"}. */
  public Durability withAcks(String acks) {
    return durability.stream().filter(one -> one.acks().equals(acks)).findAny().orElseThrow();
  }

  private static Durability acksAll(
      TopicRules rules, PartitionFacts partition, List<Finding> warnings) {
    // With unclean elections, restarts alone can lose records, without any lost disk.
    int losses = rules.uncleanElection() ? 0 : rules.minCopies(partition) - 1;
    boolean power = rules.syncs() && !rules.uncleanElection();
    String statement =
        (losses == 0
                ? "survives no broker loss"
                : "survives the loss of " + losses + (losses == 1 ? " broker" : " brokers"))
            + (power ? "; survives a power outage" : "");
    String configs =
        "%s=%d, replication factor %d"
                .formatted(MIN_ISR, rules.minIsr(), partition.replicationFactor())
            + (rules.slack() > 0 ? ", " + SLACK + "=" + rules.slack() : "")
            + (rules.syncs() ? ", " + FLUSH + "=1" : "")
            + (rules.uncleanElection() ? ", " + UNCLEAN + "=true" : "");
    return new Durability(
        "all",
        losses,
        power,
        statement,
        configs,
        warnings.isEmpty()
            ? "Losing " + (losses + 1) + " disks at once can lose records."
            : warnings.get(0).problem());
  }

  private static Promise ordering(TopicRules rules) {
    return new Promise(
        !rules.uncleanElection(),
        rules.uncleanElection()
            ? "an election can rewrite committed offsets"
            : "one committed order on every replica",
        UNCLEAN + "=" + rules.uncleanElection());
  }

  private static Promise freshness(TopicRules rules, BrokerFacts brokers) {
    long boundMs = rules.maxStalenessMs();
    String config = ReadConfig.MAX_STALENESS_MS + "=" + boundMs;
    if (boundMs < 0) {
      return new Promise(
          false,
          brokers.followerReads()
              ? "no bound; followers serve consumers"
              : "no bound; only leaders serve consumers",
          brokers.tidemark() ? config : "replica.selector.class");
    }
    String confirmation = rules.confirmByRound() || !brokers.lease() ? "round" : "lease";
    return new Promise(
        true,
        boundMs == 0 ? "fetches are linearizable" : "fetches are at most " + boundMs + " ms stale",
        config + ", " + ReadConfig.CONFIRM + "=" + confirmation);
  }

  private static Promise singleWriter(BrokerFacts brokers, WithoutQuorum withoutQuorum) {
    String statement =
        withoutQuorum.exception() == null
            ? "a leader stops before the next starts"
            : "a deposed leader acknowledges no new write";
    return brokers.lease()
        ? new Promise(true, statement, "tidemark.leader.lease=on")
        : new Promise(
            false,
            "only for acks=all",
            brokers.tidemark() ? "tidemark.leader.lease=off" : "leader epochs; Kafka has no lease");
  }
}
