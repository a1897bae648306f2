package dev.tidemark.network;

import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** The source of a request and the destination of its response. Used on the request's shard. */
interface RequestOwner {
  ClientContext client();

  /** Records the client's software name and version. */
  void setClientSoftware(ClientInformation software);

  /** Charges a response to the client's quotas, and returns it with its throttle time. */
  default ApiMessage throttled(Request request, ApiMessage response) {
    return response;
  }

  /** Charges time that another shard has spent on the request to the client's quota. */
  default void chargeTime(Request request, long ns) {}

  /**
   * Returns true if the owner takes over the response before it is encoded; {@link #onCompleted} is
   * then not called.
   */
  default boolean interceptResponse(Request request, ApiMessage response) {
    return false;
  }

  /** Called when the request has its response frame, or has completed without a response. */
  void onCompleted(Request request);

  /** Returns true if the owner handles the failure in place of the API's error response. */
  default boolean interceptFailure(Request request, Throwable cause) {
    return false;
  }

  /** Closes the connection and logs the reason. */
  void closeFor(String reason);

  /** Starts no further request, and closes the connection once the started ones are done. */
  default void closeAfterResponses(String reason) {}

  /** Runs a step of a request and charges its time. */
  default void run(Request request, Runnable step) {
    step.run();
  }

  /** Queues an event on the request's shard. */
  void execute(Runnable event);

  /** Logs why a request failed; the connection limits the number of such lines. */
  void logFailure(Request request, Throwable cause);

  /**
   * Sets the action to run once when the connection ends, or at once if it has ended. Replaces any
   * previous action of the same API.
   */
  void whenEnded(ApiKeys api, Runnable action);

  /** Called when a request's suspension ends. */
  void onSuspensionEnded();
}
