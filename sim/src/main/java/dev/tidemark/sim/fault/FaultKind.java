package dev.tidemark.sim.fault;

import java.util.Locale;

/** The kinds of faults. Each lasts a while and is then undone. */
public enum FaultKind {
  /** A node's process is killed, as by kill -9. */
  KILL(Lane.MACHINES),
  /** Two nodes are killed at once. */
  KILL_TWO(Lane.MACHINES),
  /** A node is killed, and killed again during its recovery. */
  KILL_AT_START(Lane.MACHINES),
  /** A leader is killed after its followers have fallen behind, and often its successor too. */
  KILL_IN_TURNS(Lane.MACHINES),
  /** One partition is reassigned again and again, while nodes stall and restart. */
  HANDOVER_CHURN(Lane.MACHINES),
  /** A node is killed, frozen or loses power right after it reaches a rare branch. */
  AMBUSH(Lane.MACHINES),
  /** An event or a background task throws, at its start or at one of its port calls. */
  THROW(Lane.MACHINES),
  /** A node shuts down cleanly. */
  STOP(Lane.MACHINES),
  /** A machine loses power, and possibly its unsynced data. */
  POWER_LOSS(Lane.MACHINES),
  /** All machines lose power at once; only if topics sync before they acknowledge. */
  POWER_LOSS_ALL(Lane.MACHINES),
  /** A node loses its disk, and restarts with an empty one. */
  EMPTY_DISK(Lane.MACHINES),
  /** A node's disk is restored from a backup, taken while it ran or while it was stopped. */
  RESTORED_DISK(Lane.MACHINES),
  /** All machines lose power, and one comes back with an empty, restored or incomplete disk. */
  OUTAGE_AND_DISK_LOSS(Lane.MACHINES),
  /**
   * A {@link #DAMAGED_FILE} fault that changes any byte of a committed batch, possibly while the
   * node runs.
   */
  BIT_ROT(Lane.MACHINES),
  /** A replica's partition directory is removed while its node is stopped. */
  LOST_REPLICA(Lane.MACHINES),
  /** A {@link #DAMAGED_FILE} fault that shortens the newest segment. */
  SHORTENED_REPLICA(Lane.MACHINES),
  /** A {@link #DAMAGED_FILE} fault that removes or shortens an old segment. */
  LOST_SEGMENT(Lane.MACHINES),
  /**
   * Any file of a replica is removed, shortened or changed, sometimes while another replica is
   * down.
   */
  DAMAGED_FILE(Lane.MACHINES),
  /** A file of one node's metadata log is removed, shortened or changed. */
  DAMAGED_METADATA(Lane.MACHINES),

  /**
   * A replica's files become inaccessible while the broker runs, and come back without their
   * unsynced pages.
   */
  REMOUNT(Lane.MACHINES),
  /** A node's syncs take up to half a second, and its reads and writes up to a few milliseconds. */
  SLOW_DISK(Lane.MACHINES),
  /** The syncs of all voters take up to a second; the active controller may crash meanwhile. */
  SLOW_VOTERS(Lane.MACHINES),
  /** Some writes and syncs of a node fail. */
  DISK_ERRORS(Lane.MACHINES),
  /** The disk of a node is full. */
  FULL_DISK(Lane.MACHINES),
  /** A process is paused for a while (SIGSTOP, SIGCONT). */
  FREEZE(Lane.MACHINES),
  /** One node is frozen, and another is killed meanwhile. */
  FREEZE_AND_KILL(Lane.MACHINES),
  /** The link between two nodes is cut in both directions. */
  CUT_TWO(Lane.LINKS),
  /** The link between two nodes is cut in one direction. */
  CUT_ONE_WAY(Lane.LINKS),
  /** A node is cut off from all other nodes; clients still reach it. */
  ISOLATE(Lane.LINKS),
  /** The leader of a partition is isolated, often for longer than its lease. */
  ISOLATE_LEADER(Lane.LINKS),
  /** All connections between two nodes are reset. */
  RESET_CONNECTIONS(Lane.LINKS),
  /** The connections between two nodes silently drop all frames. */
  HALF_OPEN(Lane.LINKS),
  /** Frames between two nodes are delayed by up to a second. */
  SLOW_LINK(Lane.LINKS),
  /** Frames on old connections between two nodes arrive after those on new connections. */
  LATE_FRAMES(Lane.LINKS),
  /** Links are blocked one after another, each in one direction, and unblocked in another order. */
  CLOG(Lane.LINKS),
  /** Some or all links between two clusters are cut or reset. */
  CUT_CLUSTERS(Lane.LINKS),
  /** A node receives no metadata updates, while its partitions and heartbeats continue. */
  STALE_METADATA(Lane.METADATA),
  /** A node's metadata updates reach its partitions seconds late. */
  LATE_METADATA(Lane.METADATA),
  /** Outdated leader and ISR states are applied to replicas again. */
  REPEATED_METADATA(Lane.METADATA),
  /**
   * Controllers receive old BrokerRegistration, BrokerHeartbeat and AlterPartition requests again.
   */
  REPEATED_REQUESTS(Lane.METADATA),
  /** One of a broker's data shards stalls while the others continue. */
  STALL_SHARD(Lane.SHARDS),
  /** Background tasks pause at their file operations, so that other events interleave with them. */
  PAUSE_BACKGROUND(Lane.BACKGROUND),
  /** The wall clock of a node jumps forward or back. */
  CLOCK_JUMP(Lane.MACHINES),
  /**
   * After all other faults have ended, one broker loses its process, its replicas' files, its
   * metadata updates or its links. The fault lasts until the cluster works in spite of it.
   * Meanwhile, another node may fail and recover.
   */
  NEVER_RETURNS(Lane.LAST),
  /** Preferred leaders are elected. */
  ELECT(Lane.REQUESTS),
  /** Partitions are reassigned to other nodes, or their replicas are reordered. */
  REASSIGN(Lane.REQUESTS),
  /** A reassignment is canceled soon after it has started. */
  CANCEL_REASSIGNMENT(Lane.REQUESTS),

  /** The min.insync.replicas of the main or the transactional topic changes. */
  MIN_ISR(Lane.REQUESTS),
  /** The main or the transactional topic is switched between ISR-based and quorum commit. */
  COMMIT_RULE(Lane.REQUESTS),
  /** Topics are created, deleted, and given more partitions. */
  TOPICS(Lane.REQUESTS),
  /** Up to a hundred changes of configs and topics arrive at once. */
  ADMIN_BURST(Lane.REQUESTS),

  /** A topic is deleted and created again while clients write and read it. */
  RECREATE_TOPIC(Lane.REQUESTS),
  /** A controller is removed from the voters, and added again. */
  CHANGE_VOTERS(Lane.VOTERS),

  /** Replicas are moved between the log directories of their broker. */
  MOVE_LOG_DIR(Lane.MOVES),
  /** The control shards of all voters stall, often for longer than a lease. */
  NO_QUORUM(Lane.METADATA);

  /** Faults of one lane run one at a time; different lanes run concurrently. */
  enum Lane {
    MACHINES(1),
    LINKS(1_001),
    REQUESTS(2_001),
    METADATA(3_001),
    LAST(4_001),
    SHARDS(5_001),
    MOVES(6_001),
    BACKGROUND(7_001),
    VOTERS(8_001);

    /** The faults of a lane are numbered consecutively from here. */
    final int firstNumber;

    Lane(int firstNumber) {
      this.firstNumber = firstNumber;
    }
  }

  private final Lane lane;

  FaultKind(Lane lane) {
    this.lane = lane;
  }

  /** Whether the fault targets the leader of a partition rather than any node. */
  boolean isAimedAtLeaders() {
    return this == FREEZE || this == FREEZE_AND_KILL || this == ISOLATE_LEADER || this == NO_QUORUM;
  }

  Lane lane() {
    return lane;
  }

  /** The name used on the command line: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
