package dev.tidemark.log;

/**
 * What the broker knows about a log before it opens it.
 *
 * @param cleanStop true when the folder carries a clean-shutdown marker: nothing needs a scan
 * @param recoveryPoint every offset below it was synced before; 0 when not known
 * @param logStartOffset the lowest offset that may be read; 0 when not known
 * @param appendsSynced true when every append was synced before the next one: then no more than the
 *     last batch may be cut, damage before it is reported, and the last batch is written once more
 * @param afterFailure true when a sync may have failed, in this run or at the end of the one
 *     before: that may have left pages that count as synced though the disk has not got them, so
 *     all from the recovery point on is written once more
 * @param marking which truncations leave an {@link ExpectedEndMarker} first
 * @param writesSurvived true when unsynced writes cannot be missing, as after a kill
 * @param maxLeaderEpoch the last epoch in which the partition can have had a leader; {@link
 *     #ANY_EPOCH} if it is not known or the log has no other replica
 */
public record LogOpening(
    boolean cleanStop,
    long recoveryPoint,
    long logStartOffset,
    boolean appendsSynced,
    boolean afterFailure,
    Marking marking,
    boolean writesSurvived,
    int maxLeaderEpoch) {
  public static final int ANY_EPOCH = Integer.MAX_VALUE;

  /** Which truncations in a recovery may remove records that other replicas count on. */
  public enum Marking {
    /** The log has no other replica. */
    NONE,
    /** After a power loss a partial batch is expected, but a complete and invalid one is not. */
    INVALID_BATCH,
    /** The page cache has survived, so nothing should be missing. */
    ALL
  }

  /** For a log that leaves no marker. */
  public LogOpening(
      boolean cleanStop,
      long recoveryPoint,
      long logStartOffset,
      boolean appendsSynced,
      boolean afterFailure) {
    this(
        cleanStop,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        Marking.NONE,
        false,
        ANY_EPOCH);
  }

  /** The same for a log that had failed when its process was killed. */
  public LogOpening rewriting() {
    return new LogOpening(
        cleanStop,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        true,
        marking,
        false,
        maxLeaderEpoch);
  }

  /** The same for a log that other replicas may have to follow. */
  public LogOpening markingDamage(boolean pageCacheSurvived) {
    return new LogOpening(
        cleanStop,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        pageCacheSurvived ? Marking.ALL : Marking.INVALID_BATCH,
        writesSurvived,
        maxLeaderEpoch);
  }

  /** The same for a replicated partition that has had no leader after this epoch. */
  public LogOpening upToLeaderEpoch(int leaderEpoch) {
    return new LogOpening(
        cleanStop,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        marking,
        writesSurvived,
        leaderEpoch);
  }

  /** The same for a log whose unsynced writes are all in the page cache or on the disk. */
  public LogOpening withAllWrites() {
    return new LogOpening(
        cleanStop,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        marking,
        true,
        maxLeaderEpoch);
  }

  /** For a log whose appends are synced now and then. */
  public LogOpening(boolean cleanStop, long recoveryPoint, long logStartOffset) {
    this(cleanStop, recoveryPoint, logStartOffset, false, false);
  }

  /** For a log that does not exist yet, or of which nothing is known. */
  public static LogOpening unknown() {
    return new LogOpening(false, 0, 0);
  }

  /** For a log that is synced with every append, which makes a recovery point needless. */
  public static LogOpening ofSyncedAppends() {
    return new LogOpening(false, 0, 0, true, false);
  }

  /** The same, of a log that was closed in order when it ended at {@code endOffset}. */
  public static LogOpening ofSyncedAppends(long endOffset) {
    return new LogOpening(true, endOffset, 0, true, false);
  }

  /** For a log that was open when its disk failed, or may have been. */
  public static LogOpening afterFailure(long recoveryPoint, long logStartOffset) {
    return new LogOpening(false, recoveryPoint, logStartOffset, false, true);
  }

  boolean isReplicated() {
    return marking != Marking.NONE || maxLeaderEpoch != ANY_EPOCH;
  }

  boolean marksTruncation(boolean ofCompleteBatch) {
    return marking == Marking.ALL || (marking == Marking.INVALID_BATCH && ofCompleteBatch);
  }
}
