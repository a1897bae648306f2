package dev.tidemark.protocol;

import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.jspecify.annotations.Nullable;

/**
 * Tagged fields of WriteTxnMarkers that let a leader recognize a request that arrives after its own
 * retry. Before transaction version 2, its markers would end the producer's next transaction.
 */
public final class MarkerFields {
  private static final int BROKER_ID_TAG = 10_090;
  private static final int BROKER_EPOCH_TAG = 10_091;
  private static final int SEQUENCE_TAG = 10_092;
  private static final int LEADER_EPOCH_TAG = 10_090;

  /** The coordinator that sent a request; {@code sequence} increases with each request. */
  public record Sender(int brokerId, long brokerEpoch, long sequence) {}

  private MarkerFields() {}

  public static void setSender(WriteTxnMarkersRequestData request, Sender sender) {
    TaggedLong.put(request, BROKER_ID_TAG, sender.brokerId());
    TaggedLong.put(request, BROKER_EPOCH_TAG, sender.brokerEpoch());
    TaggedLong.put(request, SEQUENCE_TAG, sender.sequence());
  }

  /** Null if an admin client sent the request. */
  public static @Nullable Sender sender(WriteTxnMarkersRequestData request) {
    int brokerId = (int) TaggedLong.get(request, BROKER_ID_TAG, -1);
    return brokerId < 0
        ? null
        : new Sender(
            brokerId,
            TaggedLong.get(request, BROKER_EPOCH_TAG, -1),
            TaggedLong.get(request, SEQUENCE_TAG, -1));
  }

  /** For a topic entry with a single partition. */
  public static void setLeaderEpoch(WritableTxnMarkerTopic topic, int leaderEpoch) {
    TaggedLong.put(topic, LEADER_EPOCH_TAG, leaderEpoch);
  }

  /** Returns -1 if the entry lacks the field. */
  public static int leaderEpoch(WritableTxnMarkerTopic topic) {
    return (int) TaggedLong.get(topic, LEADER_EPOCH_TAG, -1);
  }
}
