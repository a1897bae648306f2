package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/** A number of eight bytes in a tagged field (KIP-482) that Kafka's messages do not know. */
final class TaggedLong {
  private TaggedLong() {}

  static void put(ApiMessage message, int tag, long value) {
    byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    message.unknownTaggedFields().add(new RawTaggedField(tag, bytes));
  }

  static long get(ApiMessage message, int tag, long absent) {
    for (RawTaggedField field : message.unknownTaggedFields()) {
      if (field.tag() == tag && field.data().length == Long.BYTES) {
        return ByteBuffer.wrap(field.data()).getLong();
      }
    }
    return absent;
  }
}
