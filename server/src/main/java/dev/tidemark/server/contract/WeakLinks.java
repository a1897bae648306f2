package dev.tidemark.server.contract;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/** Finds the configs and replica states that weaken one topic's contract. */
final class WeakLinks {
  private static final int MAX_LISTED_PARTITIONS = 5;
  private static final String BALANCE = "tidemark balance --wait";

  private final String topic;
  private final TopicRules rules;
  private final BrokerFacts brokers;
  private final List<Finding> found = new ArrayList<>();

  WeakLinks(String topic, TopicRules rules, BrokerFacts brokers) {
    this.topic = topic;
    this.rules = rules;
    this.brokers = brokers;
  }

  List<Finding> find(List<PartitionFacts> partitions, PartitionFacts smallest) {
    checkAvailability(partitions);
    if (rules.uncleanElection()) {
      add(
          Severity.WARNING,
          "unclean-election-enabled",
          "A replica that lacks committed records can be elected.",
          "Disable unclean elections.",
          set(TopicRules.UNCLEAN + "=false"));
    }
    checkCopies(smallest);
    checkRacks(partitions);
    checkReads();
    if (!rules.syncs()) {
      add(
          Severity.INFO,
          "not-synced",
          "A power outage of all replicas that hold a record can lose it.",
          "Sync before acknowledging, at a cost in latency.",
          set(TopicRules.FLUSH + "=1"));
    }
    return found.stream().sorted(Comparator.comparing(Finding::severity)).toList();
  }

  private void checkAvailability(List<PartitionFacts> partitions) {
    List<PartitionFacts> offline = partitions.stream().filter(one -> one.leader() < 0).toList();
    if (!offline.isEmpty()) {
      add(
          Severity.CRITICAL,
          "offline",
          "There is no leader for " + names(offline) + ".",
          "Start the replicas' brokers, or see what an unclean election would lose.",
          brokers.tidemark()
              ? "tidemark failover --partition=%s-%d --dry-run"
                  .formatted(topic, offline.get(0).partition())
              : SuggestedCommand.of("topic describe", topic, ""));
    }
    List<PartitionFacts> belowMin =
        partitions.stream().filter(one -> one.leader() >= 0 && rules.copiesNow(one) == 0).toList();
    if (!belowMin.isEmpty()) {
      add(
          Severity.CRITICAL,
          "under-min-isr",
          "The ISR of " + names(belowMin) + " is too small for acks=all.",
          "Start the missing brokers, and let them catch up.",
          "tidemark broker list");
    }
  }

  private void checkCopies(PartitionFacts smallest) {
    int replicas = smallest.replicationFactor();
    int clusterSize = brokers.racks().size();
    int target = Math.max(3, replicas + 1);
    // A cluster that is too small for more replicas is usually a development cluster.
    Severity severity = clusterSize > replicas ? Severity.WARNING : Severity.INFO;
    MoreReplicas more = MoreReplicas.of(topic, rules, smallest, target, clusterSize);
    if (replicas == 1) {
      add(
          severity,
          "single-replica",
          "With one replica, a lost disk loses the partition.",
          more.remedy(),
          more.command());
    } else if (rules.minCopies(smallest) == 1) {
      add(
          Severity.WARNING,
          "min-isr-one",
          "Once the ISR shrinks, the leader alone acknowledges acks=all.",
          "Require two copies.",
          set(TopicRules.MIN_ISR + "=2"));
    } else if (rules.requiredIsr(smallest) == replicas) {
      String problem =
          "Min ISR equals the replication factor, so any restart stops acks=all writes.";
      if (replicas > 2) {
        add(
            Severity.WARNING,
            "no-spare-replica",
            problem,
            "Lower min ISR.",
            set(TopicRules.MIN_ISR + "=" + (replicas - 1)));
      } else {
        add(severity, "no-spare-replica", problem, more.remedy(), more.command());
      }
    }
  }

  private void checkRacks(List<PartitionFacts> partitions) {
    long racks = Redundancy.rackCount(brokers.racks());
    if (racks < 2) {
      return;
    }
    List<PartitionFacts> confined = new ArrayList<>();
    List<PartitionFacts> exposed = new ArrayList<>();
    boolean needsRack = false;
    for (PartitionFacts partition : partitions) {
      // The replicas that a reassignment adds count, since it may be the remedy.
      Redundancy replicas = new Redundancy(partition.replicas(), rules.requiredIsr(partition));
      int used = replicas.byRack(brokers.racks()).size();
      if (used == 1 && replicas.nodes().size() > 1) {
        confined.add(partition);
      } else if (partition.replicationFactor() > replicas.needed()
          && replicas.spareRacks(brokers.racks()) == 0) {
        exposed.add(partition);
        needsRack |= used >= racks;
      }
    }
    if (!confined.isEmpty()) {
      add(
          Severity.WARNING,
          "single-rack",
          "All replicas of " + names(confined) + " are in one rack.",
          "Spread the replicas over the racks.",
          BALANCE);
    }
    if (!exposed.isEmpty()) {
      add(
          Severity.WARNING,
          "rack-loss",
          "The loss of one rack leaves " + names(exposed) + " below min ISR.",
          needsRack
              ? "Add a broker in another rack, then spread the replicas."
              : "Spread the replicas over the racks.",
          BALANCE);
    }
  }

  private void checkReads() {
    if (brokers.followerReads()
        && rules.maxStalenessMs() < 0
        && brokers.tidemark()
        && !Topic.isInternal(topic)) {
      add(
          Severity.WARNING,
          "unbounded-staleness",
          "A disconnected follower keeps serving its old log.",
          "Set a staleness bound.",
          set(ReadConfig.MAX_STALENESS_MS + "=1000"));
    }
  }

  private String set(String config) {
    return "tidemark config set --topic=" + topic + " " + config;
  }

  private void add(Severity severity, String check, String problem, String remedy, String command) {
    found.add(new Finding(severity, check, topic, problem, remedy, command));
  }

  private static String names(List<PartitionFacts> partitions) {
    int more = partitions.size() - MAX_LISTED_PARTITIONS;
    return (partitions.size() == 1 ? "partition " : "partitions ")
        + join(partitions.stream().limit(MAX_LISTED_PARTITIONS).map(PartitionFacts::partition))
        + (more > 0 ? " and " + more + " more" : "");
  }

  private static String join(Stream<Integer> ids) {
    return ids.map(String::valueOf).collect(Collectors.joining(","));
  }
}
