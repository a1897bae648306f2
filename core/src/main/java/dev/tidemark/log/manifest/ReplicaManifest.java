package dev.tidemark.log.manifest;

import java.util.List;

/**
 * The facts about a replica that its segments do not show. Only a {@link LogEdit} changes them.
 *
 * @param logStartOffset at most the log start offset; the checkpoint may be ahead
 * @param expectedEndOffset how far the cluster may rely on a log that has failed or lost records,
 *     until the replica is admitted again; otherwise 0
 * @param evicted the last batch of the producers that were evicted, which recovery does not restore
 * @param copied the records that were copied from another replica, and not yet compared with all
 * @param isRebuilt whether this replaces a missing or damaged file, and awaits {@link LogEdit.Open}
 * @param arrivals by ascending offset; empty as long as the files' modification times are right
 */
public record ReplicaManifest(
    long logStartOffset,
    long expectedEndOffset,
    Evicted evicted,
    CompactionState compaction,
    PurgeMark purged,
    PassTimes passes,
    Copied copied,
    boolean isRebuilt,
    List<Arrival> arrivals) {
  /** The expected end offset of a log that lacks an unknown number of records. */
  public static final long UNKNOWN_END = Long.MAX_VALUE;

  public static final ReplicaManifest EMPTY =
      new ReplicaManifest(
          0,
          0,
          Evicted.NONE,
          CompactionState.NONE,
          PurgeMark.NONE,
          PassTimes.NONE,
          Copied.NONE,
          false,
          List.of());

  /** The records below an offset, and the broker that supplied them all, or -1. */
  public record Copied(long endOffset, int sourceId) {
    public static final Copied NONE = new Copied(0, -1);

    /** After more records below the offset have come from that broker. */
    public Copied plus(long offset, int brokerId) {
      return new Copied(
          Math.max(endOffset, offset), endOffset == 0 || sourceId == brokerId ? brokerId : -1);
    }
  }

  /** An offset with its leader epoch, which reveals whether that record was truncated since. */
  public record Evicted(long offset, int leaderEpoch) {
    public static final Evicted NONE = new Evicted(-1, -1);
  }

  ReplicaManifest withStart(long next) {
    return new ReplicaManifest(
        next, expectedEndOffset, evicted, compaction, purged, passes, copied, isRebuilt, arrivals);
  }

  ReplicaManifest withExpectedEnd(long next) {
    return new ReplicaManifest(
        logStartOffset, next, evicted, compaction, purged, passes, copied, isRebuilt, arrivals);
  }

  ReplicaManifest withEvicted(Evicted next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        next,
        compaction,
        purged,
        passes,
        copied,
        isRebuilt,
        arrivals);
  }

  ReplicaManifest withCompaction(CompactionState next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        evicted,
        next,
        purged,
        passes,
        copied,
        isRebuilt,
        arrivals);
  }

  ReplicaManifest withPurged(PurgeMark next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        evicted,
        compaction,
        next,
        passes,
        copied,
        isRebuilt,
        arrivals);
  }

  ReplicaManifest withPasses(PassTimes next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        evicted,
        compaction,
        purged,
        next,
        copied,
        isRebuilt,
        arrivals);
  }

  ReplicaManifest withCopied(Copied next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        evicted,
        compaction,
        purged,
        passes,
        next,
        isRebuilt,
        arrivals);
  }

  ReplicaManifest withRebuilt(boolean next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        evicted,
        compaction,
        purged,
        passes,
        copied,
        next,
        arrivals);
  }

  ReplicaManifest withArrivals(List<Arrival> next) {
    return new ReplicaManifest(
        logStartOffset,
        expectedEndOffset,
        evicted,
        compaction,
        purged,
        passes,
        copied,
        isRebuilt,
        next);
  }
}
