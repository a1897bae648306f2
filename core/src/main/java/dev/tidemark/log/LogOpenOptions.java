package dev.tidemark.log;

/**
 * What the broker knows about a log before opening it, which determines how it is recovered.
 *
 * @param cleanShutdown whether the log directory has a clean shutdown marker, so that no scan is
 *     needed
 * @param recoveryPoint every offset below it was synced; 0 if unknown
 * @param logStartOffset 0 if unknown
 * @param appendsSynced whether each append was synced before the next. The segments of such a log
 *     have passed {@link SyncedLogCheck} and {@link SyncedLogRepair}
 * @param afterFailure whether a sync may have failed, in this process or at the end of the previous
 *     one. The kernel may then treat unwritten pages as clean, so recovery rewrites everything from
 *     the recovery point on
 * @param marking in which cases recovery writes an expected end offset before it truncates the log
 * @param writesSurvived whether all unsynced writes are known to have survived, as they do when
 *     only the process is killed
 * @param maxLeaderEpoch the last epoch in which the partition can have had a leader; {@link
 *     #ANY_EPOCH} if it is unknown or the log has no other replica
 */
public record LogOpenOptions(
    boolean cleanShutdown,
    long recoveryPoint,
    long logStartOffset,
    boolean appendsSynced,
    boolean afterFailure,
    Marking marking,
    boolean writesSurvived,
    int maxLeaderEpoch) {
  public static final int ANY_EPOCH = Integer.MAX_VALUE;

  /**
   * Which truncations during recovery must write an expected end offset, because they may remove
   * records that other replicas rely on.
   */
  public enum Marking {
    /** No truncation, because the log has no other replica. */
    NONE,
    /**
     * Every truncation except that of a partial batch in the last segment, which is expected after
     * a power loss.
     */
    INVALID_BATCH,
    /** Every truncation, because the page cache has survived and so nothing should be missing. */
    ALL
  }

  /** Options that write no expected end offset. */
  public LogOpenOptions(
      boolean cleanShutdown,
      long recoveryPoint,
      long logStartOffset,
      boolean appendsSynced,
      boolean afterFailure) {
    this(
        cleanShutdown,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        Marking.NONE,
        false,
        ANY_EPOCH);
  }

  /** A copy for a log that had failed before its process was killed. */
  public LogOpenOptions withRewrite() {
    return new LogOpenOptions(
        cleanShutdown,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        true,
        marking,
        false,
        maxLeaderEpoch);
  }

  /** A copy for a replicated log, whose recovery records lost data in an expected end offset. */
  public LogOpenOptions withMarking(boolean pageCacheSurvived) {
    return new LogOpenOptions(
        cleanShutdown,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        pageCacheSurvived ? Marking.ALL : Marking.INVALID_BATCH,
        writesSurvived,
        maxLeaderEpoch);
  }

  /** A copy for a replicated partition that has had no leader after this epoch. */
  public LogOpenOptions withMaxLeaderEpoch(int leaderEpoch) {
    return new LogOpenOptions(
        cleanShutdown,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        marking,
        writesSurvived,
        leaderEpoch);
  }

  /** A copy for a log whose unsynced writes are all in the page cache or on disk. */
  public LogOpenOptions withAllWrites() {
    return new LogOpenOptions(
        cleanShutdown,
        recoveryPoint,
        logStartOffset,
        appendsSynced,
        afterFailure,
        marking,
        true,
        maxLeaderEpoch);
  }

  /** Options for a log that does not sync every append. */
  public LogOpenOptions(boolean cleanShutdown, long recoveryPoint, long logStartOffset) {
    this(cleanShutdown, recoveryPoint, logStartOffset, false, false);
  }

  /** Options for a new log, or one without a checkpoint entry. */
  public static LogOpenOptions unknown() {
    return new LogOpenOptions(false, 0, 0);
  }

  /** Options for a log that syncs every append, and so needs no recovery point. */
  public static LogOpenOptions ofSyncedAppends() {
    return new LogOpenOptions(false, 0, 0, true, false);
  }

  /** Options for a log that syncs every append and was closed cleanly at {@code endOffset}. */
  public static LogOpenOptions ofSyncedAppends(long endOffset) {
    return new LogOpenOptions(true, endOffset, 0, true, false);
  }

  /** Options for a log that may have been open when its disk failed. */
  public static LogOpenOptions afterFailure(long recoveryPoint, long logStartOffset) {
    return new LogOpenOptions(false, recoveryPoint, logStartOffset, false, true);
  }

  boolean isReplicated() {
    return marking != Marking.NONE || maxLeaderEpoch != ANY_EPOCH;
  }

  boolean marksTruncation(boolean suggestsDamage) {
    return marking == Marking.ALL || (marking == Marking.INVALID_BATCH && suggestsDamage);
  }
}
