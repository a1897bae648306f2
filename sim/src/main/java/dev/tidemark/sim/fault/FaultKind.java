package dev.tidemark.sim.fault;

import java.util.Locale;

/** What can be done to a cluster; each lasts a while and is undone. */
public enum FaultKind {
  /** The process of a node ends as by kill -9. */
  KILL(Lane.MACHINES),
  /** The same for two nodes at once. */
  KILL_TWO(Lane.MACHINES),
  /** The same once more while it starts again and recovers. */
  KILL_AT_START(Lane.MACHINES),
  /** The leader of a partition is killed, then the next one soon after its election. */
  KILL_IN_TURNS(Lane.MACHINES),
  /** A node is killed, frozen or without power the moment it comes through a rare branch. */
  AMBUSH(Lane.MACHINES),
  /** An event or a background task throws, at its start or at one of its port calls. */
  THROW(Lane.MACHINES),
  /** A node is stopped in order. */
  STOP(Lane.MACHINES),
  /** A machine loses power: what it had not synced may be gone. */
  POWER_LOSS(Lane.MACHINES),
  /** All machines do, at once; only where topics sync before they acknowledge. */
  POWER_LOSS_ALL(Lane.MACHINES),
  /** A node loses its data folder, and begins anew with an empty one. */
  EMPTY_DISK(Lane.MACHINES),
  /** A node's disk is restored from a backup, taken while it ran or while it was stopped. */
  RESTORED_DISK(Lane.MACHINES),
  /** All machines lose power, and one comes back with an empty, restored or incomplete disk. */
  OUTAGE_AND_DISK_LOSS(Lane.MACHINES),
  /** {@link #DAMAGED_FILE} for any byte of a committed batch, also while its node runs. */
  BIT_ROT(Lane.MACHINES),
  /** The folder of one replica is removed while its node is stopped. */
  LOST_REPLICA(Lane.MACHINES),
  /** {@link #DAMAGED_FILE} that shortens the newest segment. */
  SHORTENED_REPLICA(Lane.MACHINES),
  /** {@link #DAMAGED_FILE} that removes or shortens an old segment. */
  LOST_SEGMENT(Lane.MACHINES),
  /** Any file of a replica is removed, shortened or changed, also while another replica is down. */
  DAMAGED_FILE(Lane.MACHINES),

  /** A replica's files fail under a running broker, and come back without their unsynced pages. */
  REMOUNT(Lane.MACHINES),
  /** Syncs of a node take up to half a second, reads and writes up to some milliseconds. */
  SLOW_DISK(Lane.MACHINES),
  /** Some writes and syncs of a node fail. */
  DISK_ERRORS(Lane.MACHINES),
  /** The disk of a node is full. */
  FULL_DISK(Lane.MACHINES),
  /** A process does nothing for a while (SIGSTOP, SIGCONT). */
  FREEZE(Lane.MACHINES),
  /** A node is frozen, and while it is another one is killed. */
  FREEZE_AND_KILL(Lane.MACHINES),
  /** Two nodes do not hear each other. */
  CUT_TWO(Lane.LINKS),
  /** A node is not heard by another, which it hears. */
  CUT_ONE_WAY(Lane.LINKS),
  /** A node is cut off from all other nodes; clients still reach it. */
  ISOLATE(Lane.LINKS),
  /** The same for the leader of a partition, often for longer than its lease lasts. */
  ISOLATE_LEADER(Lane.LINKS),
  /** All connections between two nodes end. */
  RESET_CONNECTIONS(Lane.LINKS),
  /** Connections between two nodes lose all that is sent, and neither is told. */
  HALF_OPEN(Lane.LINKS),
  /** What two nodes send each other takes up to a second longer. */
  SLOW_LINK(Lane.LINKS),
  /** What was sent over old connections between two nodes comes after what new ones bring. */
  LATE_FRAMES(Lane.LINKS),
  /** Links clog one after the other, each in one direction, and come free in another order. */
  CLOG(Lane.LINKS),
  /** A node learns no metadata any more, while its partitions and heartbeats go on. */
  STALE_METADATA(Lane.METADATA),
  /** What a node learns of metadata reaches its partitions seconds later. */
  LATE_METADATA(Lane.METADATA),
  /** Replicas are told again of leaders and ISRs that are long past. */
  REPEATED_METADATA(Lane.METADATA),
  /** Controllers get old registrations, heartbeats and proposals of ISRs again. */
  REPEATED_REQUESTS(Lane.METADATA),
  /** One of a broker's several data shards stands still while the others go on. */
  STALL_SHARD(Lane.SHARDS),
  /** Background tasks pause at their file operations, so that other events fall inside them. */
  PAUSE_BACKGROUND(Lane.BACKGROUND),
  /** The wall clock of a node jumps forward or back. */
  CLOCK_JUMP(Lane.MACHINES),
  /**
   * After all other faults a node, its replicas' files, its metadata or links stay away until the
   * cluster works without them. Another node may fail meanwhile, and return.
   */
  NEVER_RETURNS(Lane.LAST),
  /** Preferred leaders are elected. */
  ELECT(Lane.REQUESTS),
  /** Partitions are moved to other nodes, or their replicas are put in another order. */
  REASSIGN(Lane.REQUESTS),
  /** The reassignments of a partition are cancelled, soon after one has begun. */
  CANCEL_REASSIGNMENT(Lane.REQUESTS),

  /** Topics ask for another min.insync.replicas. */
  MIN_ISR(Lane.REQUESTS),
  /** The topic is switched between the ISR rule and quorum commit. */
  COMMIT_RULE(Lane.REQUESTS),
  /** Topics are created, deleted, and given more partitions. */
  TOPICS(Lane.REQUESTS),

  /** A topic is deleted and created again while clients write and read it. */
  RECREATE_TOPIC(Lane.REQUESTS),
  /** A controller is removed from the voters, and added again. */
  CHANGE_VOTERS(Lane.VOTERS),

  /** Replicas are moved between the log directories of their broker. */
  MOVE_LOG_DIR(Lane.MOVES);

  /** Faults of one lane come one after the other, those of several beside each other. */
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

    /** Faults are numbered in the order in which they come, those of a lane from here on. */
    final int firstNumber;

    Lane(int firstNumber) {
      this.firstNumber = firstNumber;
    }
  }

  private final Lane lane;

  FaultKind(Lane lane) {
    this.lane = lane;
  }

  /** Whether it befalls the leader of a partition, and not just any node. */
  boolean isAimedAtLeaders() {
    return this == FREEZE || this == FREEZE_AND_KILL || this == ISOLATE_LEADER;
  }

  Lane lane() {
    return lane;
  }

  /** As on the command line: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
