package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.ChunkReader;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The transactions in a partition's copy that were aborted, or had not committed at its end. */
final class Uncommitted {
  /** By producer id, the first offset and the end offset of each. */
  private final Map<Long, NavigableMap<Long, Long>> ranges = new HashMap<>();

  private final Map<Long, Open> open = new HashMap<>();

  private record Open(long firstOffset, short producerEpoch) {}

  private final long fromOffset;

  private Uncommitted(long fromOffset) {
    this.fromOffset = fromOffset;
  }

  /**
   * Reads, and so verifies, the chunks that end after {@code fromOffset}. Earlier ones do not
   * matter, since a transaction's outcome follows its records.
   */
  static Uncommitted in(
      ChunkFiles files, SavedTopic.Partition saved, long fromOffset, Progress progress)
      throws IOException, InterruptedException {
    Uncommitted found = new Uncommitted(fromOffset);
    BatchHeader header = new BatchHeader();
    for (Chunk chunk : chunksAfter(saved, fromOffset)) {
      try (ChunkReader reader = files.read(chunk)) {
        for (ByteBuffer batch = reader.next(); batch != null; batch = reader.next()) {
          if (header.wrap(batch, 0).isTransactional()) {
            found.add(header, batch);
          }
        }
      }
      progress.advance(chunk.bytes());
    }
    if (saved.committedProducers() != null) {
      saved.committedProducers().forEach(found.open::remove);
    }
    List.copyOf(found.open.keySet()).forEach(producer -> found.abort(producer, Long.MAX_VALUE));
    return found;
  }

  static List<Chunk> chunksAfter(SavedTopic.Partition saved, long offset) {
    return saved.chunks().stream().filter(chunk -> chunk.endOffset() > offset).toList();
  }

  /** Whether it knows the outcome of all batches from this offset on. */
  boolean covers(long offset) {
    return offset >= fromOffset;
  }

  int transactions() {
    return ranges.values().stream().mapToInt(Map::size).sum();
  }

  private void add(BatchHeader header, ByteBuffer batch) {
    long producer = header.producerId();
    if (header.isControl()) {
      var marker = header.recordCount() == 0 ? null : BatchRecords.endMarker(batch, 0);
      if (marker != null && marker.commit()) {
        open.remove(producer);
      } else {
        abort(producer, header.baseOffset());
      }
      return;
    }
    Open current = open.get(producer);
    if (current == null || current.producerEpoch != header.producerEpoch()) {
      // Compaction purges only the markers of transactions that have no readable record left.
      abort(producer, header.baseOffset());
      open.put(producer, new Open(header.baseOffset(), header.producerEpoch()));
    }
  }

  private void abort(long producer, long endOffset) {
    Open aborted = open.remove(producer);
    if (aborted != null) {
      ranges.computeIfAbsent(producer, any -> new TreeMap<>()).put(aborted.firstOffset, endOffset);
    }
  }

  boolean contains(BatchHeader batch) {
    var own = batch.isTransactional() ? ranges.get(batch.producerId()) : null;
    var range = own == null ? null : own.floorEntry(batch.baseOffset());
    return range != null && batch.baseOffset() < range.getValue();
  }
}
