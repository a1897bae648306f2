package dev.tidemark.sim.cli;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** The shipped scenarios by subject, in learning order. */
final class ScenarioGroups {
  /** Scenario names under a heading, which is empty for an ungrouped list. */
  record Group(String heading, List<String> names) {
    private Group(String heading, String names) {
      this(heading, List.of(names.strip().split("\\s+")));
    }
  }

  private static final List<Group> SHIPPED =
      List.of(
          new Group(
              "Start here",
              """
              safe-prefix high-watermark silent-follower too-few-in-sync failover who-may-lead
              cut-off-leader
              """),
          new Group(
              "High watermark and acks",
              """
              unheard-answer restart-keeps-its-tail no-answer-wanted mixed-promises
              first-writes-of-a-leader lower-the-bar line-at-a-new-segment
              """),
          new Group(
              "In-sync replicas",
              """
              idle-partition catch-up never-caught-up too-far-behind not-at-the-high-watermark
              not-at-the-epochs-start fenced-follower isr-answer-lost late-isr-change
              fetch-of-a-former-life
              """),
          new Group(
              "Leader epochs and truncation",
              """
              same-length-other-bytes old-epochs-are-refused no-proof-of-having
              same-node-new-epoch silent-epoch elections-without-records whose-epoch old-answer
              empty-answer fetch-of-another-reign response-changes-in-flight
              epoch-start-after-compaction
              """),
          new Group(
              "Leases and elections",
              """
              frozen-leader impatient-controller isolated-leader two-at-once follower-ahead
              committed-tail-is-kept isolated-pair recreated-under-a-lease forgotten-leader
              successor-without-metadata round-proposed-member round-while-draining
              round-silent-replicas
              """),
          new Group(
              "Shutdowns and reassignments",
              """
              stop-in-order stop-of-a-leader planned-election all-targets-first
              move-single-replica cancelled-move cancel-keeps-copies
              healing-a-dead-broker
              """),
          new Group(
              "Fresh reads",
              """
              read-stale-follower read-bounded-consumer read-distant-follower read-late-point
              read-wrong-clocks read-minority read-new-leader read-stopped-clocks
              read-misled-fencing read-earlier-round read-lost-token read-token-comes-back
              read-token-of-a-retry read-expired-token read-after-unclean-election
              read-idle-follower read-busy-follower read-fencing
              """),
          new Group(
              "Quorum commit",
              """
              quorum-election quorum-epoch-beats-length quorum-marker quorum-report-is-final
              quorum-lost-vote quorum-last-in-sync quorum-reassignment quorum-switch-off
              quorum-switch-on quorum-deleted-log quorum-power-outage quorum-last-resort
              quorum-slow-follower quorum-slow-newcomer quorum-handover quorum-isolated-pair
              quorum-leader-keeps-its-vote quorum-stale-marker quorum-undecided-logs
              """),
          new Group(
              "Idempotent producers",
              """
              retry-after-shrink missing-batch old-duplicate uncommitted-duplicate
              first-batch-cut-off second-batch-at-new-leader sequence-without-a-past
              retry-after-deletion
              """),
          new Group(
              "Transactions",
              """
              two-kinds-of-committed txn-zombie txn-timeout txn-coordinator-failover
              txn-repeated-markers txn-unreplicated-begin txn-unreplicated-marker
              txn-log-below-min-isr txn-truncation truncated-marker-of-expired-producer
              """),
          new Group(
              "Consumers",
              """
              inside-a-batch fetch-budget nearest-replica epoch-of-the-first-record
              """),
          new Group(
              "Retention, deletion and compaction",
              """
              retention-stops-at-the-line deletion-survives-crash empty-again below-the-start
              start-inside-a-batch cut-to-its-start gaps trimmed-and-compacted missed-marker
              compacted-tail-is-lost no-longer-compacted wrong-clock
              """),
          new Group(
              "Crashes and power outages",
              """
              torn-batch power-cut less-than-it-said lost-epoch-file outage-longest-log
              outage-and-dead-disk outage-operator-elects sync-enabled-too-late
              """),
          new Group(
              "Failed, damaged and restored disks",
              """
              broken-disk follower-disk-fails replaced-disk rotten-replica rot-before-checkpoint
              shortened-replica shortened-before-checkpoint shortened-after-shutdown
              missing-first-segment missing-middle-segment missing-segment-after-upgrade
              segment-vanishes last-copy-loses-a-segment aborted-index-lost-twice
              restored-backup restored-hot-backup
              eligible-cannot-open eligible-without-files last-copy-is-damaged
              last-leader-had-nothing last-leader-is-empty unclean-leader-without-files
              """),
          new Group(
              "Links between clusters",
              """
              link-same-bytes link-epoch-overtaken link-follower-ahead link-source-unclean
              link-source-recreated link-start-passes link-stale-mirror link-offsets-wait
              link-planned link-same-producer-id link-open-transaction link-fail-back
              link-no-marker link-aborted-producer-id
              """));

  private ScenarioGroups() {}

  /**
   * Groups a directory's scenarios. A directory that lacks any shipped scenario is treated as the
   * user's own, and is listed ungrouped in the given order.
   */
  static List<Group> of(Collection<String> names) {
    List<String> shipped = SHIPPED.stream().flatMap(group -> group.names().stream()).toList();
    if (!names.containsAll(shipped)) {
      return List.of(new Group("", List.copyOf(names)));
    }
    List<Group> groups = new ArrayList<>(SHIPPED);
    List<String> others = names.stream().filter(name -> !shipped.contains(name)).toList();
    if (!others.isEmpty()) {
      groups.add(new Group("Other", others));
    }
    return Collections.unmodifiableList(groups);
  }
}
