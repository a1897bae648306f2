package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Reply;
import dev.tidemark.log.check.BatchSource;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.SegmentView;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The part of scrubbing that runs on the log's shard. It reads no file and does not activate an
 * idle log. See docs/internals/storage.md.
 */
public final class Scrubbing {
  /** The background queue of scans, and of the syncs of patches. */
  public static final String QUEUE = "scrub";

  private final LogState state;
  private final LogStatus status;

  Scrubbing(LogState state, LogStatus status) {
    this.state = state;
    this.status = status;
  }

  /**
   * Plans a scan of the part of the range that is in the log. It does not stop at the high
   * watermark, which may be unable to advance until damage above it is repaired.
   */
  public RangeScan plan(long startOffset, long endOffset, long highWatermark) {
    long from = Math.max(startOffset, state.logStartOffset());
    long committed = Math.min(highWatermark, state.logEndOffset());
    int index = Math.max(0, state.segments.floor(from));
    Segment segment = state.segments.get(index);
    return new RangeScan(
        new RangeScan.Origin(
            state.id,
            segment,
            state.truncations(),
            state.txnIndexRebuilds(),
            committed,
            state.logEndOffset()),
        new StoredBatchRules(LeaderEpochs.of(state.epochs().starts()), state.logStartOffset()),
        new SegmentView(
            state.dir,
            segment.baseOffset(),
            state.segments.endOffset(index, state.logEndOffset()),
            segment.size(),
            segment.unwrittenIndexEntries()),
        from,
        Math.min(endOffset, state.logEndOffset()));
  }

  /**
   * Describes the batches of a scan that is planned in this event, for as long as it is current.
   */
  public BatchSource source() {
    ReplicaManifest manifest = state.manifest.loaded();
    long logBytes = state.segments.sizeInBytes();
    for (int i = 0;
        i < state.segments.count() && state.segments.get(i).baseOffset() < state.logStartOffset();
        i++) {
      logBytes -= state.segments.get(i).size();
    }
    return new BatchSource(
        List.copyOf(state.epochs().starts()), manifest.compaction(), manifest.purged(), logBytes);
  }

  /** False if the scanned bytes may have been truncated, compacted or deleted since the plan. */
  @SuppressWarnings("ReferenceEquality") // compaction replaces a segment under the same name
  public boolean isCurrent(RangeScan scan) {
    int index = state.segments.floor(scan.segment.baseOffset());
    return status.isScannable()
        && state.truncations() == scan.origin.truncations()
        && index >= 0
        && state.segments.get(index) == scan.origin.segment();
  }

  /** Starts to rebuild the segment's transaction index, if a current scan has found it wrong. */
  public void repairIndex(RangeScan scan) {
    if (scan.isTxnIndexWrong() && state.txnIndexRebuilds() == scan.origin.txnIndexRebuilds()) {
      state.onTxnIndexDamaged(scan.origin.segment());
    }
  }

  /**
   * Overwrites the damage that a scan found with another replica's batches, if they fit exactly. A
   * failed write or sync fails the log, as it does for an append.
   *
   * @param onSynced runs on the shard once the patch is durable or the log has failed
   * @return false if nothing was written; {@code onSynced} does not run then
   */
  public boolean patch(
      RangeScan scan, Damage damage, byte[] batches, Background background, Runnable onSynced) {
    if (status.isClosedOrFailed()
        || !isCurrent(scan)
        || !fits(scan, damage, ByteBuffer.wrap(batches))) {
      return false;
    }
    String name = scan.segment.name();
    try {
      // Opening a missing file would create a new one, while the segment still appends to the
      // deleted file through its open handle.
      if (!state.dir.exists(name) || shortensSegment(scan, damage, ByteBuffer.wrap(batches))) {
        return false;
      }
      try (LogFile file = state.dir.open(name, OpenMode.READ_WRITE)) {
        file.write(ByteBuffer.wrap(batches), damage.position());
      }
      updateMaxTimestamp(scan.origin.segment(), ByteBuffer.wrap(batches));
    } catch (IOException e) {
      status.fail("repair failed, " + e.getMessage());
      return false;
    }
    background.run(
        QUEUE,
        () -> {
          state.dir.syncFile(name);
          return name;
        },
        Reply.whenDone(failure -> {
          if (failure != null && isCurrent(scan)) {
            status.fail("repair failed, " + failure.getMessage());
          }
          onSynced.run();
        }));
    return true;
  }

  /**
   * Whether the batches can replace the damaged bytes exactly. Checking their size, offsets, leader
   * epochs and CRCs is enough, since batches with the same offset and leader epoch are identical on
   * all replicas (KIP-101).
   */
  private static boolean fits(RangeScan scan, Damage damage, ByteBuffer batches) {
    return batches.limit() > 0
        && batches.limit() == damage.bytes()
        && scan.rules.violationIn(batches, damage.startOffset(), damage.endOffset()) == null;
  }

  /** Whether the next startup would take the patched segment for one that has lost records. */
  private boolean shortensSegment(RangeScan scan, Damage damage, ByteBuffer batches)
      throws IOException {
    return damage.position() + damage.bytes() >= scan.segment.size()
        && endOffset(batches) < damage.endOffset()
        && !state.dir.exists(SegmentMarkers.name(SegmentMarkers.GAP, damage.endOffset()));
  }

  /** The damage may have hidden the segment's largest timestamp from the startup. */
  private static void updateMaxTimestamp(Segment segment, ByteBuffer batches) throws IOException {
    BatchHeader batch = new BatchHeader();
    for (int at = 0; at < batches.limit(); at += (int) batch.sizeInBytes()) {
      segment.updateMaxTimestamp(batch.wrap(batches, at));
    }
  }

  static long endOffset(ByteBuffer batches) {
    BatchHeader batch = new BatchHeader().wrap(batches, 0);
    for (long at = batch.sizeInBytes(); at < batches.limit(); at += batch.sizeInBytes()) {
      batch = batch.wrap(batches, (int) at);
    }
    return batch.lastOffset() + 1;
  }

  /**
   * Fails the log in such a way that its damaged segments, or else all, are copied again from its
   * leader.
   */
  public void condemn(Damage damage) {
    status.condemn("it is damaged at " + damage);
  }

  /**
   * Condemns the log, as {@link #condemn} does, if a truncation failed because of a damaged batch.
   * Waiting for the scrubber to repair the batch is not an option, since the other replicas may not
   * have it.
   */
  public void condemnIfDamaged(Throwable failure) {
    if (failure instanceof CorruptLogException damage && !CorruptLogException.isLoss(damage)) {
      status.onTruncationFailed();
      status.condemn("truncation failed, " + damage.getMessage());
    }
  }

  /** Throws if the log was condemned. May run on the thread that closes the log. */
  public void requireNotCondemned() throws CorruptLogException {
    if (status.isCondemned()) {
      throw CorruptLogException.ofCondemned(String.valueOf(status.failure()));
    }
  }
}
