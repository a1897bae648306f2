package dev.tidemark.membership;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The error messages for a broker that cannot register. */
final class RegistrationErrors {
  private RegistrationErrors() {}

  static String rejected(int brokerId, Errors error) {
    return "the controller rejected the registration of broker %d: %s (%s); see the controller's log"
        .formatted(brokerId, error.message(), error);
  }

  static String duplicate(int brokerId) {
    return "another process is, or recently was, broker %d of this cluster; if it should keep running, give this broker its own node.id"
        .formatted(brokerId);
  }

  /** {@code lastError} is the error of the last attempt, or null if there was none. */
  static String timedOut(int brokerId, int timeoutMs, @Nullable String lastError) {
    return "broker %d was not registered within %d ms (initial.broker.registration.timeout.ms): %s"
        .formatted(
            brokerId,
            timeoutMs,
            lastError == null
                ? "no active controller is known; are a majority of the controllers running, and are their addresses right?"
                : lastError);
  }
}
