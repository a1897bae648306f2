package dev.tidemark.log;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Detects damage to the header fields that the CRC does not cover, during recovery. Without this
 * check, a raised base offset would look like a compaction gap, a changed leader epoch would
 * rewrite the log's epochs, and a changed length or magic would look like an interrupted write. A
 * raised offset or epoch in the last batch would also win an election that compares logs.
 */
final class HeaderDamage {
  private final LogState state;
  private final LogOpenOptions options;
  private int lastEpoch = LeaderEpochs.NONE;

  /**
   * The index of the last segment with a real offset gap, as confirmed by the base offset of the
   * batch that follows.
   */
  private int lastWithGap = -1;

  HeaderDamage(LogState state, LogOpenOptions options) {
    this.state = state;
    this.options = options;
  }

  /**
   * Whether the gap before the scanner's batch is caused by a damaged base offset.
   *
   * @param index the index of the batch's segment
   * @param size the size of that segment's file
   */
  boolean hasDamagedBaseOffset(int index, int size, BatchScanner scanner, long expectedOffset)
      throws IOException {
    BatchHeader batch = scanner.header();
    if (batch.baseOffset() == expectedOffset) {
      return false;
    }
    Segment segment = state.segments.get(index);
    boolean isActive = index == state.segments.count() - 1;
    long lastOffset = batch.lastOffset();
    if (lastOffset < 0
        || lastOffset - segment.baseOffset() > Integer.MAX_VALUE
        || (!isActive && lastOffset >= state.segments.get(index + 1).baseOffset())) {
      return true;
    }
    if (size - scanner.nextPosition() >= BatchHeader.SIZE) {
      long following = baseOffsetAt(segment.file(), scanner.nextPosition());
      if (following > lastOffset) {
        lastWithGap = index;
        return false;
      } else if (following > expectedOffset) {
        return true;
      }
    }
    // No later batch confirms that this gap is real. An earlier release may have replicated a real
    // gap without marking the segment as sparse, so the batch is dropped only if nothing suggests a
    // real gap and another replica can supply the batch.
    return isActive
        && options.isReplicated()
        && lastOffset > options.recoveryPoint()
        && lastWithGap != index
        && !SegmentMarkers.isSparse(state.dir, segment.baseOffset());
  }

  /**
   * Whether the batch at {@code position}, whose length or magic is invalid, was written in full:
   * its CRC matches the bytes up to some position. A length of 0 indicates a page lost in a power
   * loss.
   */
  boolean wasWrittenInFull(LogFile file, long position, int size) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BatchHeader.SIZE);
    if (file.read(bytes, position) < BatchHeader.SIZE || bytes.getInt(Long.BYTES) == 0) {
      return false;
    }
    int stored = new BatchHeader().wrap(bytes, 0).crc();
    long end = Math.min(size, position + state.config().maxMessageBytes());
    ByteBuffer part = ByteBuffer.allocate(BatchScanner.LONG_SCAN_BYTES);
    CRC32C crc = new CRC32C();
    for (long at = position + BatchHeader.CRC_COVERS_FROM; at < end; at += part.capacity()) {
      int read = file.read(part.clear().limit((int) Math.min(part.capacity(), end - at)), at);
      for (int i = 0; i < read; i++) {
        crc.update(part.get(i));
        if ((int) crc.getValue() == stored) {
          return true;
        }
      }
    }
    return false;
  }

  private static long baseOffsetAt(LogFile file, long position) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
    file.read(bytes, position);
    return bytes.getLong(0);
  }

  /**
   * Checks the batch's leader epoch. Returns a description of the damage if this epoch or that of
   * an earlier batch must be wrong, otherwise null. Call with each valid batch, in offset order.
   */
  @Nullable String checkEpoch(BatchHeader batch) {
    int epoch = batch.leaderEpoch();
    // Metadata restored from a backup may be older than a healthy log, so a higher epoch is
    // accepted if the log's leader epoch checkpoint also has it.
    if (epoch > options.maxLeaderEpoch() && epoch > state.epochs().latest()) {
      return "has a batch of leader epoch %d, though the last leader had epoch %d"
          .formatted(epoch, options.maxLeaderEpoch());
    }
    if (options.isReplicated() && epoch != LeaderEpochs.NONE && epoch < lastEpoch) {
      return "has a batch of leader epoch %d after one of epoch %d".formatted(epoch, lastEpoch);
    }
    lastEpoch = Math.max(lastEpoch, epoch);
    return null;
  }
}
