package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/** Reads and writes a long in a tagged field (KIP-482) that Kafka's schemas do not define. */
public final class TaggedLong {
  private TaggedLong() {}

  public static void put(Message message, int tag, long value) {
    byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    message.unknownTaggedFields().add(new RawTaggedField(tag, bytes));
  }

  public static long get(Message message, int tag, long absent) {
    for (RawTaggedField field : message.unknownTaggedFields()) {
      if (field.tag() == tag && field.data().length == Long.BYTES) {
        return ByteBuffer.wrap(field.data()).getLong();
      }
    }
    return absent;
  }
}
