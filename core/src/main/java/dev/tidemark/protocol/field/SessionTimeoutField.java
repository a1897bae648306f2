package dev.tidemark.protocol.field;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The tagged field of a heartbeat response with the controller's broker.session.timeout.ms. A
 * broker's lease must not outlast its session on the controller that responded.
 */
public final class SessionTimeoutField {

  private SessionTimeoutField() {}

  /** Adds the field. {@code sessionMs} is at least 1. */
  public static void put(ApiMessage response, long sessionMs) {
    PrivateField.SESSION_TIMEOUT.putLong(response, sessionMs);
  }

  /**
   * Returns the smaller of the controller's timeout and {@code ownMs}, or {@code ownMs} without the
   * field.
   */
  public static long shorter(ApiMessage response, long ownMs) {
    long controllerMs = PrivateField.SESSION_TIMEOUT.longIn(response, ownMs);
    return controllerMs < 1 ? ownMs : Math.min(controllerMs, ownMs);
  }
}
