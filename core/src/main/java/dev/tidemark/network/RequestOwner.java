package dev.tidemark.network;

import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiMessage;

/** Where a request came from and where its answer goes. Used on the shard of the request. */
interface RequestOwner {
  ClientContext client();

  /** What the client told of its software. */
  void clientSoftware(ClientInformation told);

  /** Charges a response to the client's quotas, and returns it with its throttle time. */
  default ApiMessage throttled(Request request, ApiMessage response) {
    return response;
  }

  /** Charges time that another shard has spent on the request to the client's quota. */
  default void chargeTime(Request request, long ns) {}

  /** True if the response is taken as it is; {@link #onAnswered} is not called then. */
  default boolean takesResponse(Request request, ApiMessage response) {
    return false;
  }

  /** The request is answered: its frame is there, or it gets none. */
  void onAnswered(Request request);

  /** True when the failure is taken as it is, instead of an answer of the request's API. */
  default boolean takesFailure(Request request, Throwable cause) {
    return false;
  }

  /** Nothing can be answered any more, for a reason that is worth one line. */
  void closeFor(String why);

  /** Runs a step of a request and charges its time. */
  default void run(Request request, Runnable step) {
    step.run();
  }

  /** Queues an event on the request's shard. */
  void execute(Runnable event);

  /** Logs why a request failed; the connection limits the number of such lines. */
  void logFailure(Request request, Throwable cause);

  /** What to do once when the connection has ended; replaces what was to be done before. */
  void whenEnded(Runnable action);

  /** A request that took longer is through with its memory. */
  void onTookIn();
}
