package dev.tidemark.server.link;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.AuthorizationException;

/** Waits for the admin client, and turns its failures into messages that name the step. */
public final class Calls {
  private Calls() {}

  /** The admin client's own timeout bounds the wait. */
  public static <T> T await(String action, KafkaFuture<T> future)
      throws IOException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      Throwable cause = requireNonNull(e.getCause());
      throw new IOException("Cannot %s: %s".formatted(action, reason(cause)), cause);
    }
  }

  private static String reason(Throwable cause) {
    if (cause instanceof org.apache.kafka.common.errors.TimeoutException) {
      return "no broker responded in time. Check that the cluster runs, and its address and security.protocol.";
    }
    String text = String.valueOf(cause.getMessage()).replaceFirst("\\.?$", ".");
    return cause instanceof AuthorizationException
        ? text + " The user lacks a right; see docs/secure/authorization.md#permissions."
        : text;
  }
}
