package dev.tidemark.protocol.field;

import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.jspecify.annotations.Nullable;

/**
 * Tagged fields of WriteTxnMarkers that let a leader recognize a delayed request that arrives after
 * its own retry. Before transaction version 2, the delayed markers would end the producer's next
 * transaction.
 */
public final class MarkerFields {

  /** The coordinator that sent a request; {@code sequence} increases with each request. */
  public record Sender(int brokerId, long brokerEpoch, long sequence) {}

  private MarkerFields() {}

  public static void setSender(WriteTxnMarkersRequestData request, Sender sender) {
    PrivateField.MARKER_BROKER_ID.putLong(request, sender.brokerId());
    PrivateField.MARKER_BROKER_EPOCH.putLong(request, sender.brokerEpoch());
    PrivateField.MARKER_SEQUENCE.putLong(request, sender.sequence());
  }

  /** Null if an admin client sent the request. */
  public static @Nullable Sender sender(WriteTxnMarkersRequestData request) {
    int brokerId = (int) PrivateField.MARKER_BROKER_ID.longIn(request, -1);
    return brokerId < 0
        ? null
        : new Sender(
            brokerId,
            PrivateField.MARKER_BROKER_EPOCH.longIn(request, -1),
            PrivateField.MARKER_SEQUENCE.longIn(request, -1));
  }

  /** For a topic entry with a single partition. */
  public static void setLeaderEpoch(WritableTxnMarkerTopic topic, int leaderEpoch) {
    PrivateField.MARKER_LEADER_EPOCH.putLong(topic, leaderEpoch);
  }

  /** Returns -1 if the entry lacks the field. */
  public static int leaderEpoch(WritableTxnMarkerTopic topic) {
    return (int) PrivateField.MARKER_LEADER_EPOCH.longIn(topic, -1);
  }
}
