package dev.tidemark.sim.stage;

import dev.tidemark.sim.SimulatedCluster;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** An admin or coordinator request, and its outcome so far. */
public final class PendingCall {
  private final SimulatedCluster.Sent sent;
  private final Function<ApiMessage, Short> errorCode;

  PendingCall(SimulatedCluster.Sent sent, Function<ApiMessage, Short> errorCode) {
    this.sent = sent;
    this.errorCode = errorCode;
  }

  /** The response's error name ({@code NONE} on success), or else "pending" or "unanswered". */
  public String outcome() {
    ApiMessage response = sent.response();
    if (response == null) {
      return sent.isPending() ? "pending" : "unanswered";
    }
    return Errors.forCode(errorCode.apply(response)).name();
  }
}
