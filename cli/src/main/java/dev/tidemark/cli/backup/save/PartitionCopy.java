package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.cut.CutRange;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Brings the copy of one partition up to date, in several passes. Three rules keep it true to the
 * log:
 *
 * <ul>
 *   <li>In each leader epoch, chunks are dropped from the end until the log has the copy's last
 *       batch. That undoes what an unclean election has removed.
 *   <li>If compaction has reached batches that the copy has not seen, it may have purged tombstones
 *       or markers there. The copy then starts over, unless it is too young for that.
 *   <li>If the log start passes the copy's end, the copy starts over there, and so has no hole.
 * </ul>
 */
final class PartitionCopy {
  private static final int NO_EPOCH = -1;

  private final BatchSink sink;
  private final long deleteRetentionMs;

  /** The copy has all of the log from here to {@link #nextOffset}. */
  private long startOffset;

  private long nextOffset;
  private int matchedEpoch = NO_EPOCH;
  private boolean hasEarlierRun;
  private boolean hasEarlierPass;
  private long firstReadNs;
  private boolean isWhole;
  private boolean hasGap;
  private boolean wasTooSlow;
  private long copiedBytes;

  /** Continues what the sink has, which must reach back to {@code startOffset}. */
  PartitionCopy(BatchSink sink, long startOffset, long deleteRetentionMs) {
    Chunk last = sink.lastChunk();
    this.sink = sink;
    this.deleteRetentionMs = deleteRetentionMs;
    this.startOffset = startOffset;
    this.nextOffset = last == null ? startOffset : last.endOffset();
    this.hasEarlierRun = last != null;
  }

  long startOffset() {
    return startOffset;
  }

  long endOffset() {
    return nextOffset;
  }

  long copiedBytes() {
    return copiedBytes;
  }

  /** Whether a pass has reached its end, and nothing was dropped since. */
  boolean isWhole() {
    return isWhole;
  }

  /** Whether the last pass has met compacted batches. */
  boolean hasGap() {
    return hasGap;
  }

  /** Whether one pass was still in the compacted part after {@code delete.retention.ms}. */
  boolean wasTooSlow() {
    return wasTooSlow;
  }

  /**
   * Copies up to the range's end, or to what is left of it.
   *
   * @param isLast whether no pass follows. A compacted record may have been replaced by one beyond
   *     the range, so the copy then goes on to the current high watermark
   */
  void catchUp(LogSource source, LogRanges.Range range, boolean isLast, Progress progress)
      throws IOException, ClusterException, InterruptedException {
    // An unclean election can bring deleted records back.
    if (range.startOffset() < startOffset) {
      startOverAt(range.startOffset());
    }
    beginPass(range.startOffset());
    long endOffset = range.endOffset();
    while (needsMatch() || nextOffset < endOffset) {
      if (needsMatch()) {
        match(source);
        continue;
      }
      LogSource.Read read = source.read(nextOffset, false);
      if (read.batches().isEmpty()) {
        endOffset = Math.min(endOffset, read.highWatermark());
        matchedEpoch = NO_EPOCH;
        if (isEmpty() || nextOffset < read.logStartOffset()) {
          startOverAt(read.logStartOffset());
        }
      } else if (!isEmpty() && read.leaderEpoch() != matchedEpoch) {
        matchedEpoch = NO_EPOCH;
      } else if (take(read, endOffset, progress) && isLast) {
        endOffset = Math.max(endOffset, read.highWatermark());
      }
    }
    isWhole = true;
    sink.pause(isLast);
  }

  /**
   * Copies exactly the cut's range, from the leader that has reported it.
   *
   * @return null if it has, or else what has happened to the partition, as a predicate
   */
  @Nullable String finish(LogSource source, CutRange cut, Progress progress)
      throws IOException, ClusterException, InterruptedException {
    beginPass(cut.startOffset());
    if (!isEmpty() && matchedEpoch != cut.leaderEpoch()) {
      match(source);
    }
    boolean hasLeader = isEmpty() || matchedEpoch == cut.leaderEpoch();
    while (hasLeader && startOffset == cut.startOffset() && nextOffset < cut.endOffset()) {
      LogSource.Read read = source.read(nextOffset, false);
      hasLeader = read.leaderEpoch() == cut.leaderEpoch();
      if (hasLeader && read.batches().isEmpty()) {
        startOverAt(Math.max(read.logStartOffset(), nextOffset + 1));
      } else if (hasLeader) {
        boolean _ = take(read, cut.endOffset(), progress);
      }
    }
    sink.pause(true);
    if (!hasLeader) {
      return "changed its leader";
    }
    if (startOffset != cut.startOffset()) {
      return "lost records to retention or DeleteRecords before they were copied";
    }
    if (nextOffset != cut.endOffset()) {
      startOverAt(startOffset);
      return "was truncated";
    }
    return null;
  }

  private void beginPass(long logStartOffset) throws IOException {
    if (nextOffset <= logStartOffset) {
      startOverAt(logStartOffset);
    }
    startOffset = Math.max(startOffset, logStartOffset);
    hasEarlierPass = !isEmpty();
    hasGap = false;
  }

  private boolean isEmpty() {
    return nextOffset == startOffset;
  }

  private boolean needsMatch() {
    return matchedEpoch == NO_EPOCH && !isEmpty();
  }

  private void match(LogSource source) throws IOException, ClusterException, InterruptedException {
    for (Chunk last = sink.lastChunk();
        last != null && last.endOffset() > startOffset;
        last = sink.lastChunk()) {
      LogSource.Read read = source.read(last.endOffset() - 1, true);
      if (!read.batches().isEmpty() && last.endsWith(read.batches().get(0))) {
        nextOffset = last.endOffset();
        matchedEpoch = read.leaderEpoch();
        return;
      }
      isWhole = false;
      sink.dropLastChunk();
    }
    startOverAt(startOffset);
  }

  /** Takes the batches below the end offset. Returns whether compaction has changed any. */
  private boolean take(LogSource.Read read, long endOffset, Progress progress)
      throws IOException, InterruptedException {
    boolean isFirst = isEmpty();
    if (isFirst) {
      firstReadNs = System.nanoTime();
    }
    List<ByteBuffer> wanted = new ArrayList<>();
    BatchHeader header = new BatchHeader();
    boolean isCompacted = false;
    long offset = nextOffset;
    for (int i = 0; i < read.batches().size() && offset < endOffset; i++) {
      header.wrap(read.batches().get(i), 0);
      isCompacted |=
          header.baseOffset() > offset || header.recordCount() <= header.lastOffsetDelta();
      if (header.baseOffset() < endOffset) {
        wanted.add(read.batches().get(i));
      }
      offset = header.baseOffset() < endOffset ? header.lastOffset() + 1 : endOffset;
    }
    hasGap |= isCompacted;
    if (isCompacted && !isFirst && (hasEarlierRun || mayHaveMissedPurge())) {
      if (hasEarlierRun || hasEarlierPass) {
        startOverAt(startOffset);
        return true;
      }
      wasTooSlow = true;
    }
    long bytes = wanted.stream().mapToLong(ByteBuffer::limit).sum();
    if (!wanted.isEmpty()) {
      sink.append(wanted);
    }
    nextOffset = offset;
    matchedEpoch = read.leaderEpoch();
    copiedBytes += bytes;
    progress.advance(bytes);
    return isCompacted;
  }

  private boolean mayHaveMissedPurge() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - firstReadNs) >= deleteRetentionMs;
  }

  private void startOverAt(long offset) throws IOException {
    isWhole &= isEmpty();
    sink.clear();
    startOffset = offset;
    nextOffset = offset;
    hasEarlierRun = false;
    hasEarlierPass = false;
    wasTooSlow = false;
  }
}
