package dev.tidemark.membership;

import dev.tidemark.protocol.PeerConnection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Sends this broker's requests to the active controller. Owned by the data shard, where the
 * callbacks also run.
 */
public interface ControllerChannel {
  /**
   * Sends one request to the current active controller, without retries. Exactly one method of
   * {@code callback} is called, after this call returns. The caller may retry after NOT_CONTROLLER,
   * or after a failure because no controller is known.
   *
   * @param timeoutMs at least 1
   */
  void send(
      ApiKeys api, ApiMessage request, long timeoutMs, PeerConnection.ResponseHandler callback);
}
