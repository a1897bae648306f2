package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkWriter;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Brings the copy of one partition up to date. Three rules keep it true to the log:
 *
 * <ul>
 *   <li>In each leader epoch, chunks are dropped from the end until the log has the copy's last
 *       batch. That undoes what an unclean election has removed.
 *   <li>If compaction has reached batches that an earlier run has not seen, it may have purged
 *       tombstones or markers there. The copy then starts over.
 *   <li>A compacted record may have been replaced by one beyond the end offset, so the copy then
 *       goes on to the current high watermark. So it does, once, if retention has removed most of
 *       the planned range.
 * </ul>
 */
final class PartitionCopy {
  private static final int NO_EPOCH = -1;

  private final LogSource source;
  private final ChunkWriter writer;
  private final Progress progress;
  private final long startedNs = System.nanoTime();
  private final LogRanges.Range planned;
  private boolean wasOvertaken;
  private long startOffset;
  private long endOffset;
  private long nextOffset;
  private int matchedEpoch = NO_EPOCH;
  private boolean hasEarlierChunks = true;
  private long compactedReadMs;

  PartitionCopy(LogSource source, ChunkWriter writer, LogRanges.Range range, Progress progress) {
    this.source = source;
    this.writer = writer;
    this.progress = progress;
    this.planned = range;
    this.startOffset = range.startOffset();
    this.endOffset = range.endOffset();
  }

  SavedTopic.Partition run() throws IOException, ClusterException, InterruptedException {
    while (matchedEpoch == NO_EPOCH || nextOffset < endOffset) {
      if (matchedEpoch == NO_EPOCH) {
        match();
      } else {
        copyMore();
      }
    }
    return new SavedTopic.Partition(startOffset, nextOffset, writer.finish(), null);
  }

  /** Whether most of the planned records were deleted before they could be copied. */
  boolean wasOvertaken() {
    return wasOvertaken;
  }

  /** How long it took to get past the compacted part of the log. */
  long compactedReadMs() {
    return compactedReadMs;
  }

  private void match() throws IOException, ClusterException, InterruptedException {
    writer.drop(chunk -> chunk.endOffset() <= startOffset);
    List<Chunk> chunks = writer.finish();
    Chunk last = chunks.isEmpty() ? null : chunks.get(chunks.size() - 1);
    LogSource.Read read = source.read(last == null ? startOffset : last.endOffset() - 1, true);
    if (last == null) {
      hasEarlierChunks = false;
      startOffset = read.logStartOffset();
      nextOffset = startOffset;
      if (!wasOvertaken
          && startOffset - planned.startOffset() > planned.endOffset() - startOffset) {
        wasOvertaken = true;
        endOffset = Math.max(endOffset, read.highWatermark());
      }
      matchedEpoch = read.leaderEpoch();
    } else if (!read.batches().isEmpty() && last.endsWith(read.batches().get(0))) {
      nextOffset = last.endOffset();
      matchedEpoch = read.leaderEpoch();
    } else {
      progress.expect(last.endOffset() > read.logStartOffset() ? last.bytes() : 0);
      writer.drop(last::equals);
    }
  }

  private void copyMore() throws IOException, ClusterException, InterruptedException {
    LogSource.Read read = source.read(nextOffset, false);
    if (read.batches().isEmpty()) {
      endOffset = Math.min(endOffset, read.highWatermark());
    }
    if (read.batches().isEmpty() || read.leaderEpoch() != matchedEpoch) {
      matchedEpoch = NO_EPOCH;
      return;
    }
    List<ByteBuffer> wanted = new ArrayList<>();
    BatchHeader header = new BatchHeader();
    for (int i = 0; i < read.batches().size() && nextOffset < endOffset; i++) {
      header.wrap(read.batches().get(i), 0);
      if (header.baseOffset() > nextOffset || header.recordCount() <= header.lastOffsetDelta()) {
        if (hasEarlierChunks) {
          startOver();
          return;
        }
        endOffset = Math.max(endOffset, read.highWatermark());
        compactedReadMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNs);
      }
      wanted.add(read.batches().get(i));
      nextOffset = header.lastOffset() + 1;
    }
    writer.append(wanted);
    progress.advance(wanted.stream().mapToLong(ByteBuffer::limit).sum());
  }

  private void startOver() throws IOException {
    progress.expect(Chunk.bytesOf(writer.finish()));
    writer.drop(chunk -> true);
    matchedEpoch = NO_EPOCH;
  }
}
