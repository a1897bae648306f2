package dev.tidemark.protocol;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;

/** The tagged field that marks a heartbeat as a confirmation round, for which reads are waiting. */
public final class ConfirmationField {
  private static final int TAG = 10_060;

  private ConfirmationField() {}

  public static void request(BrokerHeartbeatRequestData request) {
    TaggedLong.put(request, TAG, 1);
  }

  public static boolean isRequested(BrokerHeartbeatRequestData request) {
    return TaggedLong.get(request, TAG, 0) != 0;
  }

  /** Adds the last committed metadata offset if the request has the field. */
  public static void respond(
      BrokerHeartbeatRequestData request,
      BrokerHeartbeatResponseData response,
      long metadataOffset) {
    if (isRequested(request)) {
      TaggedLong.put(response, TAG, metadataOffset);
    }
  }

  /** The last committed metadata offset; -1 if the response has none, as after an error. */
  public static long metadataOffset(BrokerHeartbeatResponseData response) {
    return TaggedLong.get(response, TAG, -1);
  }
}
