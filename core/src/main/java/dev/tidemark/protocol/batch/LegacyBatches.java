package dev.tidemark.protocol.batch;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.AbstractLegacyRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/**
 * Converts batches without a leader epoch: the message formats 0 and 1, and what was converted from
 * them elsewhere. Offsets, keys, values, timestamps and the codec stay.
 *
 * <p>Each message or compressed message set becomes one batch. Merging them would make the result
 * depend on where a Fetch response ends, and two leaders must produce the same batches.
 */
public final class LegacyBatches {
  /** A call converts no further batch once it has read this much, after decompression. */
  private static final long MAX_CALL_BYTES = 16 << 20;

  /** Kafka's reader holds all messages of a compressed set, each with about this much overhead. */
  private static final int HEAP_BYTES_PER_MESSAGE = 256;

  private LegacyBatches() {}

  /** Whether a complete batch that needs a conversion starts at this position. */
  public static boolean isAt(ByteBuffer records, int position) {
    int remaining = records.limit() - position;
    if (remaining <= BatchHeader.MAGIC_AT) {
      return false;
    }
    BatchHeader batch = new BatchHeader().wrap(records, position);
    if (batch.sizeInBytes() <= BatchHeader.MAGIC_AT || batch.sizeInBytes() > remaining) {
      return false;
    }
    return batch.magic() < BatchHeader.MAGIC_V2
        || (batch.sizeInBytes() >= BatchHeader.SIZE
            && batch.leaderEpoch() == RecordBatch.NO_PARTITION_LEADER_EPOCH
            && !batch.hasProducerId());
  }

  /**
   * Converts one or more such batches at the start of {@code records}, without the messages below
   * {@code startOffset}. Too slow for a shard. Damage may cause any unchecked exception too.
   */
  public static ByteBuffer convert(ByteBuffer records, long startOffset, int leaderEpoch)
      throws IOException {
    ByteBufferOutputStream converted = new ByteBufferOutputStream(records.remaining());
    BatchHeader header = new BatchHeader();
    long readBytes = 0;
    int at = records.position();
    while (readBytes < MAX_CALL_BYTES && isAt(records, at)) {
      int size = (int) header.wrap(records, at).sizeInBytes();
      ByteBuffer bytes = records.slice(at, size);
      RecordBatch batch = MemoryRecords.readableRecords(bytes).batchIterator().next();
      batch.ensureValid();
      if (batch instanceof AbstractLegacyRecordBatch legacy) {
        readBytes += legacy.isCompressed() ? measure(legacy) : size;
        converted.write(rewrite(legacy, startOffset, leaderEpoch));
      } else {
        int position = converted.position();
        converted.write(bytes);
        header.wrap(converted.buffer(), position).setLeaderEpoch(leaderEpoch);
      }
      at += size;
    }
    return converted.buffer().flip();
  }

  /** The heap that reading a compressed set takes. Finds it without holding any message. */
  private static long measure(AbstractLegacyRecordBatch set) throws IOException {
    ByteBuffer payload = set.value();
    if (payload == null
        || (set.compressionType().id == Codecs.SNAPPY_ID && !SnappyLengths.arePossible(payload))) {
      throw new IOException("the message set at offset %d is damaged".formatted(set.lastOffset()));
    }
    long bytes = 0;
    byte[] prefix = new byte[BatchHeader.LENGTH_OVERHEAD];
    try (InputStream messages = codecOf(set).wrapForInput(payload, set.magic(), Codecs.buffers())) {
      while (messages.readNBytes(prefix, 0, prefix.length) == prefix.length) {
        long size = Integer.toUnsignedLong(ByteBuffer.wrap(prefix).getInt(Long.BYTES));
        bytes += size + HEAP_BYTES_PER_MESSAGE;
        if (bytes > DecompressionBudget.MAX_BATCH_BYTES) {
          throw new IOException(
              "the message set at offset %d needs more than %d MiB when it is decompressed"
                  .formatted(set.lastOffset(), DecompressionBudget.MAX_BATCH_BYTES >> 20));
        }
        messages.skipNBytes(size);
      }
    }
    return bytes;
  }

  private static ByteBuffer rewrite(RecordBatch set, long startOffset, int leaderEpoch) {
    MemoryRecordsBuilder builder = null;
    for (Record message : set) {
      if (message.offset() >= startOffset) {
        if (builder == null) {
          builder = builderFor(set, message.offset(), leaderEpoch);
        }
        long timestampMs = Math.max(RecordBatch.NO_TIMESTAMP, message.timestamp());
        builder.appendWithOffset(message.offset(), timestampMs, message.key(), message.value());
      }
    }
    return builder == null ? ByteBuffer.allocate(0) : builder.build().buffer();
  }

  private static MemoryRecordsBuilder builderFor(
      RecordBatch set, long baseOffset, int leaderEpoch) {
    boolean isAppendTime = set.timestampType() == TimestampType.LOG_APPEND_TIME;
    return MemoryRecords.builder(
        ByteBuffer.allocate(BatchHeader.SIZE + set.sizeInBytes()),
        BatchHeader.MAGIC_V2,
        codecOf(set),
        isAppendTime ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
        baseOffset,
        isAppendTime ? set.maxTimestamp() : RecordBatch.NO_TIMESTAMP,
        leaderEpoch);
  }

  private static Compression codecOf(RecordBatch set) {
    return Compression.of(set.compressionType()).build();
  }
}
