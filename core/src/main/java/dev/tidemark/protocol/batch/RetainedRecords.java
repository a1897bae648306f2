package dev.tidemark.protocol.batch;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.OptionalLong;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * The records of one batch that compaction retains. They are copied as bytes, and only their
 * timestamp deltas are encoded again. Kafka's builder cannot write everything that Produce accepts:
 * it rejects timestamps below -1, and changes header keys that are not UTF-8.
 */
final class RetainedRecords {
  private static final int CHUNK_BYTES = 2048;

  private final RecordBatch batch;
  private final BitSet indexes = new BitSet();
  private long firstTimestampMs;
  private long maxTimestampMs = RecordBatch.NO_TIMESTAMP;
  private boolean hasTombstone;

  RetainedRecords(RecordBatch batch) {
    this.batch = batch;
  }

  /** Retains the batch's record at {@code index}. Call in ascending order. */
  void add(int index, Record record) {
    if (indexes.isEmpty()) {
      firstTimestampMs = record.timestamp();
    }
    indexes.set(index);
    maxTimestampMs = Math.max(maxTimestampMs, record.timestamp());
    hasTombstone |= !record.hasValue();
  }

  int count() {
    return indexes.cardinality();
  }

  boolean hasTombstone() {
    return hasTombstone;
  }

  /** Writes a batch with the retained records of {@code source}, which holds the original batch. */
  void write(ByteBuffer source, OptionalLong deleteHorizonMs, ByteBufferOutputStream target)
      throws IOException {
    long baseTimestampMs = deleteHorizonMs.orElse(firstTimestampMs);
    int start = target.position();
    target.position(start + BatchHeader.SIZE);
    copyRecords(source, baseTimestampMs, target);
    int size = target.position() - start;
    ByteBuffer written = target.buffer().slice(start, size);
    written.put(0, source, 0, BatchHeader.SIZE);
    new BatchHeader()
        .wrap(written, 0)
        .setContents(size, count(), baseTimestampMs, maxTimestampMs, deleteHorizonMs.isPresent());
  }

  private void copyRecords(ByteBuffer source, long baseTimestampMs, ByteBufferOutputStream target)
      throws IOException {
    BatchHeader header = new BatchHeader().wrap(source, 0);
    ByteBuffer payload = source.duplicate().position(BatchHeader.SIZE).slice();
    Compression codec = Compression.of(batch.compressionType()).build();
    byte[] chunk = new byte[CHUNK_BYTES];
    try (var in = new DataInputStream(Codecs.decompress(header.compressionId(), payload));
        var out = new DataOutputStream(codec.wrapForOutput(target, BatchHeader.MAGIC_V2))) {
      for (int i = 0; i < indexes.length(); i++) {
        int length = ByteUtils.readVarint(in);
        if (!indexes.get(i)) {
          in.skipNBytes(length);
          continue;
        }
        ByteBuffer head = ByteBuffer.wrap(chunk, 0, Math.min(length, CHUNK_BYTES));
        in.readFully(chunk, 0, head.limit());
        byte attributes = head.get();
        long createdMs = header.baseTimestampMs() + ByteUtils.readVarlong(head);
        long delta = (header.isLogAppendTime() ? maxTimestampMs : createdMs) - baseTimestampMs;
        ByteUtils.writeVarint(1 + ByteUtils.sizeOfVarlong(delta) + length - head.position(), out);
        out.write(attributes);
        ByteUtils.writeVarlong(delta, out);
        out.write(chunk, head.position(), head.remaining());
        for (int rest = length - head.limit(); rest > 0; rest -= CHUNK_BYTES) {
          int bytes = Math.min(rest, CHUNK_BYTES);
          in.readFully(chunk, 0, bytes);
          out.write(chunk, 0, bytes);
        }
      }
    }
  }
}
