package dev.tidemark.protocol.batch;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A view of the 61-byte header of a record batch in format v2 (KIP-98), at a position in a
 * big-endian buffer. One instance is reused for many batches through {@link #wrap}. The view never
 * changes the buffer's position. The CRC does not cover the base offset and the leader epoch, so a
 * broker may set them in place.
 */
public final class BatchHeader {
  /** Bytes before the first record. */
  public static final int SIZE = 61;

  /** The size of the base offset and length fields, which the length does not include. */
  public static final int LENGTH_OVERHEAD = 12;

  /** The position of the magic byte, which is the same in all formats. */
  public static final int MAGIC_AT = 16;

  public static final byte MAGIC_V2 = 2;

  /** The CRC covers the bytes from this position to the end of the batch. */
  public static final int CRC_COVERS_FROM = 21;

  private static final int LENGTH_AT = 8;
  private static final int LEADER_EPOCH_AT = 12;
  private static final int CRC_AT = 17;
  private static final int ATTRIBUTES_AT = 21;
  private static final int LAST_OFFSET_DELTA_AT = 23;
  private static final int BASE_TIMESTAMP_AT = 27;
  private static final int MAX_TIMESTAMP_AT = 35;
  private static final int PRODUCER_ID_AT = 43;
  private static final int PRODUCER_EPOCH_AT = 51;
  private static final int BASE_SEQUENCE_AT = 53;
  private static final int RECORD_COUNT_AT = 57;

  private static final int COMPRESSION_MASK = 0x07;
  private static final int LOG_APPEND_TIME_FLAG = 0x08;
  private static final int TRANSACTIONAL_FLAG = 0x10;
  private static final int CONTROL_FLAG = 0x20;
  private static final int DELETE_HORIZON_FLAG = 0x40;

  private final CRC32C crc = new CRC32C();
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private int at;

  /** Moves this view to the batch that starts at {@code position}, an absolute index. */
  public BatchHeader wrap(ByteBuffer newBuffer, int position) {
    buffer = newBuffer;
    at = position;
    return this;
  }

  /** Where the batch starts in its buffer. */
  public int position() {
    return at;
  }

  public long baseOffset() {
    return buffer.getLong(at);
  }

  /** The size of the batch including its header; arbitrary if the batch is corrupt. */
  public long sizeInBytes() {
    return (long) LENGTH_OVERHEAD + buffer.getInt(at + LENGTH_AT);
  }

  public int leaderEpoch() {
    return buffer.getInt(at + LEADER_EPOCH_AT);
  }

  public byte magic() {
    return buffer.get(at + MAGIC_AT);
  }

  public int lastOffsetDelta() {
    return buffer.getInt(at + LAST_OFFSET_DELTA_AT);
  }

  /** Offset of the last record, inclusive. */
  public long lastOffset() {
    return baseOffset() + lastOffsetDelta();
  }

  public long baseTimestampMs() {
    return buffer.getLong(at + BASE_TIMESTAMP_AT);
  }

  public long maxTimestampMs() {
    return buffer.getLong(at + MAX_TIMESTAMP_AT);
  }

  public long producerId() {
    return buffer.getLong(at + PRODUCER_ID_AT);
  }

  public boolean hasProducerId() {
    return producerId() >= 0;
  }

  public short producerEpoch() {
    return buffer.getShort(at + PRODUCER_EPOCH_AT);
  }

  public int baseSequence() {
    return buffer.getInt(at + BASE_SEQUENCE_AT);
  }

  /** Sequence of the last record; sequences wrap around to 0 after the largest int. */
  public int lastSequence() {
    int base = baseSequence();
    return base < 0 ? base : (base + lastOffsetDelta()) & Integer.MAX_VALUE;
  }

  public int recordCount() {
    return buffer.getInt(at + RECORD_COUNT_AT);
  }

  /** Whether the batch is only a header, which takes up offsets. */
  public boolean isEmpty() {
    return recordCount() == 0 && sizeInBytes() == SIZE;
  }

  /** 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd; others are not defined. */
  public int compressionId() {
    return attributes() & COMPRESSION_MASK;
  }

  /** True if the max timestamp is the broker's append time, and applies to all records. */
  public boolean isLogAppendTime() {
    return (attributes() & LOG_APPEND_TIME_FLAG) != 0;
  }

  public boolean isTransactional() {
    return (attributes() & TRANSACTIONAL_FLAG) != 0;
  }

  public boolean isControl() {
    return (attributes() & CONTROL_FLAG) != 0;
  }

  /** True if compaction has set the time at which the tombstones or the marker may be deleted. */
  public boolean hasDeleteHorizon() {
    return (attributes() & DELETE_HORIZON_FLAG) != 0;
  }

  private short attributes() {
    return buffer.getShort(at + ATTRIBUTES_AT);
  }

  public void setBaseOffset(long offset) {
    buffer.putLong(at, offset);
  }

  public void setLeaderEpoch(int epoch) {
    buffer.putInt(at + LEADER_EPOCH_AT, epoch);
  }

  /** Makes the batch take up the offsets up to this one, and updates the CRC. */
  void setLastOffset(long offset) {
    buffer.putInt(at + LAST_OFFSET_DELTA_AT, Math.toIntExact(offset - baseOffset()));
    buffer.putInt(at + CRC_AT, computeCrc());
  }

  /** Sets the max timestamp and the timestamp type, and updates the CRC if either changes. */
  public void setMaxTimestamp(boolean logAppendTime, long timestampMs) {
    if (isLogAppendTime() == logAppendTime && maxTimestampMs() == timestampMs) {
      return;
    }
    int attributes = attributes() & ~LOG_APPEND_TIME_FLAG;
    if (logAppendTime) {
      attributes |= LOG_APPEND_TIME_FLAG;
    }
    buffer.putShort(at + ATTRIBUTES_AT, (short) attributes);
    buffer.putLong(at + MAX_TIMESTAMP_AT, timestampMs);
    buffer.putInt(at + CRC_AT, computeCrc());
  }

  /** Whether the buffer holds the whole batch. */
  public boolean isComplete() {
    int remaining = buffer.limit() - at;
    return remaining >= SIZE && sizeInBytes() >= SIZE && sizeInBytes() <= remaining;
  }

  /** Whether this is a data batch without a producer, transaction or delete horizon. */
  public boolean isPlain() {
    return !hasProducerId() && !isTransactional() && !isControl() && !hasDeleteHorizon();
  }

  /** Makes a data batch {@linkplain #isPlain plain}. Its records stay as they are. */
  public void makePlain() {
    buffer.putShort(
        at + ATTRIBUTES_AT, (short) (attributes() & ~(TRANSACTIONAL_FLAG | DELETE_HORIZON_FLAG)));
    buffer.putLong(at + PRODUCER_ID_AT, -1);
    buffer.putShort(at + PRODUCER_EPOCH_AT, (short) -1);
    buffer.putInt(at + BASE_SEQUENCE_AT, -1);
    buffer.putInt(at + CRC_AT, computeCrc());
  }

  /** Removes the delete horizon flag, which only compaction may set. */
  void clearDeleteHorizon() {
    if (hasDeleteHorizon()) {
      buffer.putShort(at + ATTRIBUTES_AT, (short) (attributes() & ~DELETE_HORIZON_FLAG));
      buffer.putInt(at + CRC_AT, computeCrc());
    }
  }

  /** Updates a copied header, and its CRC, for the records that now follow it. */
  void setContents(
      int size, int recordCount, long baseTimestampMs, long maxTimestampMs, boolean hasHorizon) {
    buffer.putInt(at + LENGTH_AT, size - LENGTH_OVERHEAD);
    buffer.putShort(
        at + ATTRIBUTES_AT, (short) (attributes() | (hasHorizon ? DELETE_HORIZON_FLAG : 0)));
    buffer.putLong(at + BASE_TIMESTAMP_AT, baseTimestampMs);
    buffer.putLong(at + MAX_TIMESTAMP_AT, maxTimestampMs);
    buffer.putInt(at + RECORD_COUNT_AT, recordCount);
    buffer.putInt(at + CRC_AT, computeCrc());
  }

  /** The stored CRC-32C. */
  public int crc() {
    return buffer.getInt(at + CRC_AT);
  }

  /** True if the stored CRC-32C matches the batch, all of which must be in the buffer. */
  public boolean crcMatches() {
    return crc() == computeCrc();
  }

  private int computeCrc() {
    int position = buffer.position();
    int limit = buffer.limit();
    crc.reset();
    buffer.limit(at + (int) sizeInBytes()).position(at + CRC_COVERS_FROM);
    crc.update(buffer);
    buffer.limit(limit).position(position);
    return (int) crc.getValue();
  }

  @Override
  public String toString() {
    return "batch "
        + baseOffset()
        + "-"
        + lastOffset()
        + " (epoch "
        + leaderEpoch()
        + ", "
        + sizeInBytes()
        + " bytes)";
  }
}
