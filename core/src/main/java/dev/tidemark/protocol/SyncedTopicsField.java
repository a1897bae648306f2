package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * The tagged field of BrokerRegistration that lists the topics which lost no records in an unclean
 * shutdown, because the broker synced them before acknowledging. It refers to the incarnation that
 * {@link PrivateField#KNOWN_REGISTRATION} names.
 */
public final class SyncedTopicsField {
  private static final int UUID_BYTES = 2 * Long.BYTES;

  private SyncedTopicsField() {}

  public static void put(BrokerRegistrationRequestData request, Set<Uuid> topicIds) {
    ByteBuffer out = ByteBuffer.allocate(topicIds.size() * UUID_BYTES);
    topicIds.stream().sorted().forEach(new ByteBufferAccessor(out)::writeUuid);
    PrivateField.SYNCED_TOPICS.put(request, out.array());
  }

  /**
   * The field is present, possibly empty, only if the log directories are those of the last
   * incarnation.
   */
  public static boolean isPresent(BrokerRegistrationRequestData request) {
    return PrivateField.SYNCED_TOPICS.isIn(request);
  }

  /** Empty if the request has no such field. */
  public static Set<Uuid> get(BrokerRegistrationRequestData request) {
    Set<Uuid> topicIds = new HashSet<>();
    ByteBuffer in = PrivateField.SYNCED_TOPICS.entriesIn(request);
    while (in.remaining() >= UUID_BYTES) {
      topicIds.add(new Uuid(in.getLong(), in.getLong()));
    }
    return topicIds;
  }
}
