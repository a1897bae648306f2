package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * The tagged field of BrokerRegistration that lists the topics which lost no records in an unclean
 * shutdown, because the broker synced them before acknowledging. It refers to the incarnation that
 * {@link KnownRegistrationField} names.
 */
public final class SyncedTopicsField {
  private static final int TAG = 10_011;
  private static final int UUID_BYTES = 2 * Long.BYTES;

  private SyncedTopicsField() {}

  public static void put(BrokerRegistrationRequestData request, Set<Uuid> topicIds) {
    ByteBuffer out = ByteBuffer.allocate(topicIds.size() * UUID_BYTES);
    topicIds.stream().sorted().forEach(new ByteBufferAccessor(out)::writeUuid);
    request.unknownTaggedFields().add(new RawTaggedField(TAG, out.array()));
    request.unknownTaggedFields().sort(Comparator.comparingInt(RawTaggedField::tag));
  }

  /**
   * The field is present, possibly empty, only if the log directories are those of the last
   * incarnation.
   */
  public static boolean isPresent(BrokerRegistrationRequestData request) {
    return request.unknownTaggedFields().stream().anyMatch(field -> field.tag() == TAG);
  }

  /** Empty if the request has no such field. */
  public static Set<Uuid> get(BrokerRegistrationRequestData request) {
    Set<Uuid> topicIds = new HashSet<>();
    for (RawTaggedField field : request.unknownTaggedFields()) {
      ByteBuffer in = ByteBuffer.wrap(field.data());
      while (field.tag() == TAG && in.remaining() >= UUID_BYTES) {
        topicIds.add(new Uuid(in.getLong(), in.getLong()));
      }
    }
    return topicIds;
  }
}
