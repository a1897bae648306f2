package dev.tidemark.protocol.field;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;

/**
 * The tagged field of BrokerRegistration that lists the topics which lost no records in an unclean
 * shutdown, because the broker synced them before acknowledging. It refers to the incarnation that
 * {@link PrivateField#KNOWN_REGISTRATION} names.
 */
public final class SyncedTopicsField {
  private SyncedTopicsField() {}

  public static void put(BrokerRegistrationRequestData request, Set<Uuid> topicIds) {
    PrivateField.SYNCED_TOPICS.putUuids(request, topicIds.stream().sorted().toList());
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
    return new HashSet<>(PrivateField.SYNCED_TOPICS.uuidsIn(request));
  }
}
