package dev.tidemark.controller;

import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.LogComparison;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionDeltas;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.env.Timers;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts unclean elections and logs why partitions stay offline. Owned by the control shard. */
public final class ElectionAlarms {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionAlarms.class);
  private static final long CHECK_INTERVAL_MS = 10_000;

  /** A partition that is offline for less than this is in an ordinary election. */
  private static final long MIN_OFFLINE_MS = 2_000;

  private static final int MAX_LOGGED_PARTITIONS = 20;

  private final DecisionLoop loop;
  private final ElectionContext context;
  private final Timers timers;
  private final AtomicLong uncleanElections = new AtomicLong();
  private List<String> logged = List.of();
  private boolean isScheduled;

  ElectionAlarms(DecisionLoop loop, ElectionContext context, Timers timers) {
    this.loop = loop;
    this.context = context;
    this.timers = timers;
  }

  long uncleanElections() {
    return uncleanElections.get();
  }

  /** The messages of the last check for offline partitions. */
  List<String> logged() {
    return logged;
  }

  /** Called on the active controller after each commit, including those for heartbeats. */
  void onCommitted(MetadataDelta delta) {
    PartitionDeltas.forEach(
        delta,
        (key, before, after) -> {
          if (before != null && after != null && isUnclean(before, after)) {
            uncleanElections.incrementAndGet();
          }
        });
    SilentReplicas.warnings(delta).forEach(LOG::warn);
    if (!isScheduled && !context.index().leaderless().isEmpty()) {
      isScheduled = true;
      timers.schedule(CHECK_INTERVAL_MS - MIN_OFFLINE_MS, this::startCheck);
    }
  }

  /** Whether this change elects a leader that may lack committed records. */
  public static boolean isUnclean(PartitionRegistration before, PartitionRegistration after) {
    boolean wasEligible =
        Replicas.contains(before.isr, after.leader) || Replicas.contains(before.elr, after.leader);
    // Under quorum commit, the election of an eligible replica can be unclean too.
    boolean startsRecovery =
        before.leaderRecoveryState == LeaderRecoveryState.RECOVERED
            && after.leaderRecoveryState == LeaderRecoveryState.RECOVERING;
    return after.hasLeader() && after.replicas.length > 1 && (!wasEligible || startsRecovery);
  }

  private void startCheck() {
    Set<PartitionKey> offline = new HashSet<>(context.index().leaderless());
    timers.schedule(MIN_OFFLINE_MS, () -> logOfflinePartitions(offline));
  }

  private void logOfflinePartitions(Set<PartitionKey> offlineBefore) {
    isScheduled = false;
    if (!loop.isActive()) {
      return;
    }
    MetadataDraft draft = context.draft(loop.image());
    List<String> lines =
        context.index().leaderless().stream()
            .filter(offlineBefore::contains)
            .filter(key -> !context.handovers().isHeld(key, Set.of()))
            .limit(MAX_LOGGED_PARTITIONS)
            .map(key ->
                "%s-%d is offline: %s"
                    .formatted(
                        draft.image().topics().getTopic(key.topicId()).name(),
                        key.partition(),
                        offlineReason(draft.change(key))))
            .toList();
    lines.stream().filter(line -> !logged.contains(line)).forEach(line -> LOG.error("{}", line));
    logged = lines;
  }

  /** Describes what a leaderless partition waits for, and what an operator can do. */
  static String offlineReason(PartitionChange partition) {
    LogComparison logs = partition.logs();
    List<Integer> eligible =
        Stream.concat(partition.isr().stream(), partition.elr().stream()).toList();
    int slack = partition.commitSlack();
    List<Integer> awaited = eligible.size() > slack ? eligible : logs.safeLeaders();
    String shortage =
        slack == 0 ? "no replica is eligible" : "too few replicas are eligible for quorum commit";
    String cause;
    if (slack > 0 && eligible.size() > slack) {
      cause =
          "quorum commit needs the logs of %d of the brokers %s, and the broker with the best log must be running"
              .formatted(slack + 1, eligible);
    } else if (!awaited.isEmpty()) {
      cause =
          "it waits for one of the brokers %s, which are eligible to lead it".formatted(awaited);
    } else if (!logs.missing().isEmpty()) {
      cause = shortage + ", and it waits to compare the logs of brokers " + logs.missing();
    } else {
      cause = shortage + ", and none is known to have all committed records";
    }
    return "%s (%s). Start or repair what is missing, or accept a possible loss of records with 'tidemark topic elect --unclean TOPIC'"
        .formatted(cause, logs.describe());
  }
}
