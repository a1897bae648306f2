package dev.tidemark.log.journal;

import dev.tidemark.log.common.LogId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.Uuid;

/**
 * The header of a journal entry, which is followed by {@code length} bytes of a segment.
 *
 * @param token that of the log's {@code JournalMark}
 * @param position where the bytes are in the segment
 * @param endOffset the offset after the last of the entry's records
 */
public record JournalEntry(
    LogId id, long token, long segmentBaseOffset, int position, int length, long endOffset) {
  private static final int FIXED_BYTES = Short.BYTES + 3 * Integer.BYTES + 5 * Long.BYTES;

  /** The size of the header and the bytes that follow it. */
  public int sizeInBytes() {
    return FIXED_BYTES + id.topic().length() + length;
  }

  public void writeTo(ByteBuffer target) {
    target
        .putShort((short) id.topic().length())
        .put(id.topic().getBytes(StandardCharsets.US_ASCII))
        .putInt(id.partition())
        .putLong(id.topicId().getMostSignificantBits())
        .putLong(id.topicId().getLeastSignificantBits())
        .putLong(token)
        .putLong(segmentBaseOffset)
        .putInt(position)
        .putInt(length)
        .putLong(endOffset);
  }

  static JournalEntry readFrom(ByteBuffer source) {
    byte[] topic = new byte[source.getShort()];
    source.get(topic);
    LogId id =
        new LogId(
            new String(topic, StandardCharsets.US_ASCII),
            source.getInt(),
            new Uuid(source.getLong(), source.getLong()));
    return new JournalEntry(
        id, source.getLong(), source.getLong(), source.getInt(), source.getInt(), source.getLong());
  }
}
