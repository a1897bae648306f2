package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.ChunkReader;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.protocol.batch.BatchFilter;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a partition's committed records at their offsets, from wherever the target's log ends.
 * Empty batches take up all other offsets, and no batch keeps its producer.
 */
final class PartitionLoad {
  private static final int REQUEST_BYTES = 512 << 10;

  /** Half of what a batch or a segment can span. */
  private static final long MAX_GAP = 1 << 30;

  private final ChunkFiles files;
  private final SavedTopic.Partition saved;
  private final LogTarget target;
  private final Progress progress;
  private final BatchHeader header = new BatchHeader();
  private final ByteBuffer pending = ByteBuffer.allocate(REQUEST_BYTES);

  /** The target's log end offset. */
  private long writtenOffset;

  /** The offset after the pending batches. */
  private long nextOffset;

  PartitionLoad(ChunkFiles files, SavedTopic.Partition saved, LogTarget target, Progress progress) {
    this.files = files;
    this.saved = saved;
    this.target = target;
    this.progress = progress;
  }

  /** {@code verified} is what the verification has found, if it was kept. */
  void run(@Nullable Uncommitted verified)
      throws IOException, ClusterException, InterruptedException {
    writtenOffset = target.endOffset();
    progress.expect(
        -Chunk.bytesOf(
            saved.chunks().stream().filter(one -> one.endOffset() <= writtenOffset).toList()));
    Uncommitted uncommitted =
        verified != null && verified.covers(writtenOffset)
            ? verified
            : Uncommitted.in(
                files,
                saved,
                writtenOffset,
                new Progress("Reading " + files, Chunk.bytesOf(saved.chunks()), 0));
    while (writtenOffset < saved.endOffset()) {
      nextOffset = writtenOffset;
      pending.clear();
      boolean _ = addChunks(uncommitted) && skipTo(saved.endOffset()) && flush();
    }
  }

  /** This and the methods below return false if the target's log turns out to end elsewhere. */
  private boolean addChunks(Uncommitted uncommitted)
      throws IOException, ClusterException, InterruptedException {
    for (Chunk chunk : saved.chunks()) {
      if (chunk.endOffset() <= nextOffset) {
        continue;
      }
      try (ChunkReader reader = files.read(chunk)) {
        for (ByteBuffer batch = reader.next(); batch != null; batch = reader.next()) {
          if (isWanted(header.wrap(batch, 0)) && !uncommitted.contains(header)) {
            header.makePlain();
            if (!skipTo(header.baseOffset()) || !add(batch, header.lastOffset() + 1)) {
              return false;
            }
          }
        }
      }
    }
    return true;
  }

  private boolean isWanted(BatchHeader batch) {
    return batch.lastOffset() >= Math.max(nextOffset, saved.startOffset())
        && batch.recordCount() > 0
        && !batch.isControl();
  }

  private boolean skipTo(long offset) throws ClusterException, InterruptedException {
    while (nextOffset < offset) {
      long endOffset = Math.min(offset, nextOffset + MAX_GAP);
      // A request that spans several segments would make the leader roll them on its shard.
      if (!add(BatchFilter.emptyBatch(nextOffset, endOffset - 1, 0), endOffset)
          || (endOffset < offset && !flush())) {
        return false;
      }
    }
    return true;
  }

  private boolean add(ByteBuffer batch, long endOffset)
      throws ClusterException, InterruptedException {
    if (batch.remaining() > pending.remaining() && !flush()) {
      return false;
    }
    nextOffset = endOffset;
    if (batch.remaining() > pending.remaining()) {
      return send(batch);
    }
    pending.put(batch);
    return true;
  }

  private boolean flush() throws ClusterException, InterruptedException {
    boolean isInStep = pending.position() == 0 || send(pending.flip());
    pending.clear();
    return isInStep;
  }

  private boolean send(ByteBuffer batches) throws ClusterException, InterruptedException {
    long sentOffset = writtenOffset;
    writtenOffset = target.append(batches);
    if (writtenOffset == sentOffset) {
      throw new ClusterException(
          "a partition ends at offset %d, inside a batch of %s; delete its topic"
              .formatted(sentOffset, files),
          null);
    }
    progress.advance(batches.limit());
    return writtenOffset == nextOffset;
  }
}
