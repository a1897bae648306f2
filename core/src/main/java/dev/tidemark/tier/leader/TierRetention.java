package dev.tidemark.tier.leader;

import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Probe;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.SegmentAges;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.TierConfig;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaRetention;
import dev.tidemark.tier.Catalog;
import dev.tidemark.tier.HistoryException;
import dev.tidemark.tier.MarkUpdates;
import dev.tidemark.tier.RemoteObject;
import java.io.IOException;

/**
 * Applies a tiered topic's two retentions to one leader. Total retention raises the mark's start.
 * Local retention raises the log's, and this is the only place that does so by policy, because
 * <b>no local start may pass the end of the committed mark</b>.
 */
final class TierRetention {
  private final LeaderContext context;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final Runnable onProgress;
  private boolean awaitsCatalog;

  // The bytes of the log below an offset, which stay the same until a segment is deleted.
  private long measuredOffset = -1;
  private long measuredOldest;
  private long measuredBytes;

  TierRetention(LeaderContext context, PartitionLeader leader, Runnable onProgress) {
    this.context = context;
    this.leader = leader;
    this.log = leader.log();
    this.onProgress = onProgress;
  }

  /** The size of the local records that the mark does not cover. */
  long lagBytes(TierMark mark) throws IOException {
    long offset = mark.endOffset();
    long oldest = log.retention().oldestOffset();
    if (offset >= log.logEndOffset() || offset <= oldest) {
      return offset >= log.logEndOffset() ? 0 : log.sizeInBytes();
    }
    if (offset != measuredOffset || oldest != measuredOldest) {
      measuredBytes = log.sizeInBytes() - log.lookups().bytesBetween(offset, log.logEndOffset());
      measuredOffset = offset;
      measuredOldest = oldest;
    }
    return log.sizeInBytes() - measuredBytes;
  }

  /** Whether a full object is ready, or local retention waits for an upload. */
  boolean isUploadDue(TierMark mark) throws IOException {
    TierConfig tier = log.config().tier();
    long lagBytes = lagBytes(mark);
    if (tier.isCopyDisabled() || lagBytes == 0) {
      return false;
    }
    return agedBelow(Long.MAX_VALUE) > mark.endOffset()
        || (lagBytes >= context.objectBytes()
            && (tier.lagMs() == 0
                || tier.lagBytes() == 0
                || new SegmentAges(log).agedBelow(tier.lagMs(), tier.lagBytes(), 0, Long.MAX_VALUE)
                    > mark.endOffset()));
  }

  /** Removes the local records that are deleted, or both uploaded and past local retention. */
  void applyLocally(TierMark mark) throws IOException {
    long offset = mark.startOffset();
    if (!log.config().tier().isCopyDisabled()) {
      // On full disks, the rest of a segment may wait for its commit forever.
      long limit = leader.mayAwaitDiskSpace() ? Long.MAX_VALUE : mark.endOffset();
      offset = Math.max(offset, Math.min(mark.endOffset(), agedBelow(limit)));
    }
    offset = Math.min(offset, leader.highWatermark());
    if (offset > log.logStartOffset()) {
      Probe.TIER_LOCAL_START_RAISED.reached();
      long from = log.logStartOffset();
      long to = offset;
      long newestMs = new SegmentAges(log).newestMsBelow(to);
      ReplicaRetention.expireBelow(leader, to);
      ReplicaRetention.apply(leader, false);
      if (!mark.cooled(from, to, newestMs).equals(mark)) {
        change(current ->
            current.generation() == mark.generation() ? current.cooled(from, to, newestMs) : null);
      }
    }
  }

  private long agedBelow(long maxOffset) throws IOException {
    LogConfig config = log.config();
    return new SegmentAges(log)
        .agedBelow(
            localLimit(config.tier().localMs(), config.retentionMs()),
            localLimit(config.tier().localBytes(), config.retentionBytes()),
            leader.mayAwaitDiskSpace()
                ? 0
                : context.config().get(SupportedConfigs.LOG_RETENTION_CHECK_INTERVAL_MS),
            maxOffset);
  }

  /** A broker's default may exceed a topic's total retention. */
  private static long localLimit(long local, long total) {
    return local == TierConfig.AS_TOTAL || (total >= 0 && (local < 0 || local > total))
        ? total
        : local;
  }

  /** Starts to commit what total retention has removed. Returns whether it did. */
  boolean expire(TierMark mark) throws IOException {
    // A deposed leader may have outdated configs.
    if (!context.proofs().mayServe(leader)) {
      return false;
    }
    boolean applies = log.config().expires() && !log.config().isRestoring();
    long offset = applies ? expiredWithoutBucket(mark) : SegmentAges.NONE;
    if (offset >= mark.endOffset() && offset > mark.startOffset()) {
      Probe.TIER_EXPIRED_WITHOUT_BUCKET.reached();
      return commit(mark, mark.startingAt(offset));
    }
    TierMark.Summary summary = mark.summary();
    long bytes = summary.bytes() + lagBytes(mark);
    boolean isDue = applies && isExpired(summary.oldestMs(), bytes - summary.oldestBytes());
    return !mark.isEmpty() && (isDue || !summary.isExact()) && expireObjects(mark, applies);
  }

  /** How far retention reaches if it takes the whole history, which needs no listing. */
  private long expiredWithoutBucket(TierMark mark) throws IOException {
    LogConfig config = log.config();
    SegmentAges ages = new SegmentAges(log);
    long committed = leader.highWatermark();
    long limit = leader.mayAwaitDiskSpace() ? Long.MAX_VALUE : committed;
    if (!mark.isEmpty() && !isExpired(mark.summary().newestMs(), lagBytes(mark))) {
      return SegmentAges.NONE;
    }
    long local = ages.expiredBelow(config.retentionMs(), config.retentionBytes(), limit);
    return Math.max(mark.endOffset(), Math.min(committed, local));
  }

  private boolean isExpired(long timestampMs, long laterBytes) {
    LogConfig config = log.config();
    return (config.retentionBytes() >= 0 && laterBytes >= config.retentionBytes())
        || (config.retentionMs() >= 0
            && context.shard().clock().expiryMs() - timestampMs > config.retentionMs());
  }

  private boolean expireObjects(TierMark mark, boolean applies) throws IOException {
    Catalog catalog;
    try {
      catalog = context.tiers().downloads().wholeCatalog(log.id(), mark);
    } catch (HistoryException e) {
      if (e.isPending() && !awaitsCatalog) {
        awaitsCatalog = true;
        Runnable _ = e.whenWorthRetrying(this::onCatalog);
      }
      return false;
    }
    long bytes = catalog.summaryFrom(mark.startOffset()).bytes() + lagBytes(mark);
    long offset = mark.startOffset();
    for (Catalog.Span span : catalog.from(offset)) {
      RemoteObject object = span.object();
      if (object != null) { // a missing one goes with the next
        bytes -= object.bytes();
        long timeMs =
            log.config().expiresByArrival(object.firstEpoch())
                ? object.agesFromMs()
                : object.maxTimestampMs();
        if (!applies || !isExpired(timeMs, bytes)) {
          break;
        }
        Probe.TIER_OBJECT_EXPIRED.reached();
        offset = span.endOffset();
      }
    }
    TierMark next = mark.startingAt(offset);
    // A listing with a hole may be of the wrong bucket, and says nothing about what it lacks.
    return commit(
        mark,
        next.isEmpty() || catalog.firstHoleFrom(offset) != null
            ? next
            : next.withSummary(next.summary().recounted(catalog.summaryFrom(offset))));
  }

  private void onCatalog() {
    awaitsCatalog = false;
    onProgress.run();
  }

  private boolean commit(TierMark base, TierMark next) {
    if (next.equals(base)) {
      return false;
    }
    change(current -> current.equals(base) ? next : null);
    return true;
  }

  private void change(MarkUpdates.Change change) {
    context.tiers().updates().changeThen(leader, change, onProgress);
  }
}
