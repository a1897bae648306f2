package dev.tidemark.log.check;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Shortage;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.ReadOnlyDirectory;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentView;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Validates the batches of one segment, up to {@link #STEP_BYTES} or the first damage. It runs
 * once, in the background, while the log keeps changing. The result is valid only if {@code
 * Scrubbing#isCurrent} is true afterwards.
 */
public final class RangeScan {
  /** The maximum size of a scan, and therefore of a patch. */
  public static final int STEP_BYTES = 4 << 20;

  /**
   * The most positions that are tried in a search for a valid batch. Bounds the work caused by
   * damaged index entries, and by record values that look like batch headers.
   */
  private static final int MAX_CANDIDATES = 16;

  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  /** The log's state when the scan was planned. The segment is only used on the shard. */
  public record Origin(
      LogId id,
      Segment segment,
      int truncations,
      int txnIndexRebuilds,
      long highWatermark,
      long logEndOffset) {}

  public final Origin origin;
  public final StoredBatchRules rules;
  public final SegmentView segment;
  private final long from;
  private final long to;
  private final ByteArrayOutputStream batches = new ByteArrayOutputStream(0);
  private final Segment copy;
  private final AbortMarkers aborts = new AbortMarkers();
  private boolean isTxnIndexWrong;
  private int position;
  private long expectedOffset;
  private long bytesRead;
  private long bytesInRange;
  private long checksum;
  private long compactedEndOffset = -1;

  public RangeScan(Origin origin, StoredBatchRules rules, SegmentView segment, long from, long to) {
    this.origin = origin;
    this.rules = rules;
    this.segment = segment;
    this.copy = origin.segment().copyIn(new ReadOnlyDirectory(segment.dir()));
    this.from = from;
    this.to = to;
    this.expectedOffset = segment.baseOffset();
  }

  /**
   * Runs the scan. Blocks. A failed read is reported as damage that extends to the segment's end.
   */
  public RangeCheck run(boolean withBatches) throws IOException {
    RangeCheck check = checkBatches(withBatches);
    isTxnIndexWrong = check.damage() == null && aborts.contradict(copy);
    return check;
  }

  public boolean isTxnIndexWrong() {
    return isTxnIndexWrong;
  }

  /** Like {@link #run}, but uses no index: the range must start at {@code start} in the file. */
  public RangeCheck checkBatchesFrom(int start) throws IOException {
    position = start;
    expectedOffset = from;
    return checkBatches(false);
  }

  /** After a run without damage, where the next range starts. */
  public int position() {
    return position;
  }

  private RangeCheck checkBatches(boolean withBatches) throws IOException {
    if (from >= to || segment.size() == 0) {
      return endOfSegment();
    }
    try (LogFile file = segment.dir().open(segment.name(), OpenMode.READ)) {
      int end = (int) Math.min(segment.size(), file.size());
      if (expectedOffset < from) {
        seek(file, end);
      }
      RangeCheck found = scan(file, end, withBatches);
      while (found == null) {
        found = scan(file, end, withBatches);
      }
      return found;
    } catch (IOException e) {
      if (Shortage.FILE_DESCRIPTORS.matches(e.getMessage())) {
        throw e;
      }
      return damaged(segment.size(), segment.endOffset(), "read failed: " + e.getMessage());
    }
  }

  private void seek(LogFile file, int end) throws IOException {
    SegmentView.Indexed entry = segment.indexedBelow(from);
    for (int tries = 0; entry != null && tries < MAX_CANDIDATES; tries++) {
      BatchHeader batch = entry.position() < 0 ? null : validAt(file, entry.position(), end);
      if (batch != null && batch.lastOffset() == entry.lastOffset()) {
        bytesRead += batch.sizeInBytes();
        position = entry.position() + (int) batch.sizeInBytes();
        expectedOffset = batch.lastOffset() + 1;
        return;
      }
      entry = segment.indexedBelow(entry.lastOffset());
    }
  }

  /**
   * Scans from the current position. Returns null if it has skipped damage below the range, in
   * which case the caller must scan again.
   */
  private @Nullable RangeCheck scan(LogFile file, int end, boolean withBatches) throws IOException {
    BatchScanner scanner = new BatchScanner(file, position, end, BatchScanner.LONG_SCAN_BYTES);
    while (expectedOffset < to && bytesInRange < STEP_BYTES) {
      if (position == segment.size()) {
        return endOfSegment();
      }
      if (!scanner.next()) {
        String cause = end < segment.size() ? "file too short" : "invalid batch header";
        return onDamage(file, end, position, cause);
      }
      BatchHeader batch = scanner.header();
      String cause = rules.violation(batch, expectedOffset, segment.endOffset());
      if (cause != null || !scanner.crcMatches()) {
        return onDamage(file, end, position, cause == null ? "checksum mismatch" : cause);
      }
      if (batch.baseOffset() > expectedOffset) {
        if (overlapsNext(file, scanner, end)) {
          return onDamage(file, end, (int) scanner.nextPosition(), "offsets out of order");
        }
        markCompacted(batch.baseOffset());
      }
      if (batch.lastOffset() >= to) {
        return result(to, null);
      }
      addBatch(scanner, withBatches);
    }
    return result(expectedOffset, null);
  }

  /**
   * Whether the next batch starts at or below this batch's last offset. If so, the gap before this
   * batch comes from a damaged base offset and not from compaction.
   */
  private static boolean overlapsNext(LogFile file, BatchScanner scanner, int end)
      throws IOException {
    if (end - scanner.nextPosition() < BatchHeader.SIZE) {
      return false;
    }
    ByteBuffer bytes = scanner.buffer();
    long at = scanner.header().position() + scanner.header().sizeInBytes();
    if (at + BatchHeader.SIZE > bytes.limit()) {
      bytes = ByteBuffer.allocate(BatchHeader.SIZE);
      file.read(bytes, scanner.nextPosition());
      at = 0;
    }
    return bytes.get((int) at + BatchHeader.MAGIC_AT) == BatchHeader.MAGIC_V2
        && bytes.getLong((int) at) <= scanner.header().lastOffset();
  }

  private void addBatch(BatchScanner scanner, boolean withBatches) throws IOException {
    BatchHeader batch = scanner.header();
    int size = (int) batch.sizeInBytes();
    if (batch.lastOffset() >= from) {
      aborts.add(scanner);
      bytesInRange += size;
      checksum += mix(mix(mix(batch.baseOffset()) + batch.leaderEpoch()) + batch.crc());
      if (batch.recordCount() <= batch.lastOffsetDelta() || batch.hasDeleteHorizon()) {
        markCompacted(batch.lastOffset() + 1);
      }
      if (withBatches && bytesInRange <= STEP_BYTES) {
        scanner.loadBatch();
        batches.write(scanner.buffer().array(), batch.position(), size);
      }
    }
    bytesRead += size;
    position += size;
    expectedOffset = batch.lastOffset() + 1;
  }

  private static long mix(long value) {
    long product = (value + 1) * GOLDEN;
    return product ^ (product >>> 29);
  }

  private void markCompacted(long endOffset) {
    if (endOffset > from) {
      compactedEndOffset = Math.min(endOffset, to);
    }
  }

  private RangeCheck endOfSegment() {
    if (expectedOffset < segment.endOffset()) {
      markCompacted(segment.endOffset());
    }
    return result(Math.max(from, Math.min(to, segment.endOffset())), null);
  }

  /**
   * Finds the end of the damage: the first valid batch that starts after the position {@code
   * after}. Returns null if the damage lies entirely below the range.
   */
  private @Nullable RangeCheck onDamage(LogFile file, int end, int after, String cause)
      throws IOException {
    ByteBuffer window =
        ByteBuffer.allocate(Math.max(0, Math.min(STEP_BYTES + BatchHeader.SIZE, end - after)));
    int bytes = file.read(window, after);
    bytesRead += bytes;
    BatchHeader header = new BatchHeader();
    int candidates = 0;
    for (int at = 1; at + BatchHeader.SIZE <= bytes && candidates < MAX_CANDIDATES; at++) {
      if (header.wrap(window, at).magic() == BatchHeader.MAGIC_V2
          && rules.violation(header, expectedOffset + 1, segment.endOffset()) == null) {
        candidates++;
        if (validAt(file, after + at, end) != null) {
          if (header.baseOffset() > from) {
            return damaged(after + at, header.baseOffset(), cause);
          }
          position = after + at;
          expectedOffset = header.baseOffset();
          return null;
        }
      }
    }
    return damaged(segment.size(), segment.endOffset(), cause);
  }

  private @Nullable BatchHeader validAt(LogFile file, int at, int end) throws IOException {
    BatchScanner scanner = new BatchScanner(file, at, end, BatchScanner.SHORT_SCAN_BYTES);
    return scanner.next()
            && rules.violation(scanner.header(), expectedOffset, segment.endOffset()) == null
            && scanner.crcMatches()
        ? scanner.header()
        : null;
  }

  private RangeCheck damaged(int endPosition, long endOffset, String cause) {
    String file = segment.dir().path() + "/" + segment.name();
    return result(
        endOffset,
        new Damage(file, position, endPosition - position, expectedOffset, endOffset, cause));
  }

  private RangeCheck result(long nextOffset, @Nullable Damage damage) {
    return new RangeCheck(
        origin.id().topicId().toString(),
        rules.logStartOffset(),
        origin.highWatermark(),
        nextOffset,
        nextOffset >= origin.logEndOffset(),
        bytesRead,
        checksum,
        compactedEndOffset,
        damage,
        batches.toByteArray(),
        null);
  }
}
