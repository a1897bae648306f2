package dev.tidemark.sim;

import java.util.Locale;

/** What a run may do to help a cluster recover. Each is a procedure of the manual. */
public enum Remedy {
  /** Has a broker check a damaged replica now, instead of at the scrubber's next pass. */
  VERIFY("troubleshoot/partitions.md#when-a-replica-is-damaged"),
  /** Replaces a replica whose damage no broker may or will repair. */
  REPLACE_REPLICA("troubleshoot/partitions.md#when-a-replica-is-damaged"),
  /** Restarts a damaged leader that its followers cannot replace. */
  RESTART_LEADER("troubleshoot/partitions.md#when-a-leader-cannot-be-repaired"),
  /** Replaces a follower that differs from its leader while neither has a majority. */
  BREAK_TIE("troubleshoot/partitions.md#when-replicas-differ"),
  ELECT_UNCLEANLY("troubleshoot/partitions.md#when-a-partition-has-no-leader"),
  /** Does what a node asks for when it stops with a damaged metadata log. */
  REPAIR_METADATA("troubleshoot/metadata.md#when-the-metadata-log-is-damaged"),
  /** Adds a spare that the active controller leaves out, since the number of voters is odd. */
  ADD_VOTER("run/voters.md#changing-the-voters"),
  RECOVER_QUORUM("troubleshoot/lost-quorum.md#steps"),
  REJOIN_QUORUM("troubleshoot/lost-quorum.md#when-an-old-node-returns"),
  /** Restarts a node after an exception that it has not contained. */
  RESTART("internals/architecture.md#when-an-event-throws"),
  /** Starts a process that has exited, as its service manager does. */
  START_AFTER_EXIT("run/production.md"),
  /** Kills a process whose shutdown does not end, as its service manager does. */
  KILL_AFTER_TIMEOUT("run/production.md");

  private final String section;

  Remedy(String section) {
    this.section = section;
  }

  /** The page below {@code docs/} that describes it, with the heading if it has one. */
  public String section() {
    return section;
  }

  /** Its name in reports. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
