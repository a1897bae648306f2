package dev.tidemark.client;

import java.util.function.Consumer;

/**
 * Closes several Kafka clients even if one fails, as their {@code close} does on an interrupted
 * thread.
 */
final class Closing {
  private Closing() {}

  /** Closes all clients, then throws the first failure, if any. */
  static <T> void all(Iterable<T> clients, Consumer<T> close) {
    RuntimeException failure = null;
    for (T client : clients) {
      try {
        close.accept(client);
      } catch (RuntimeException e) {
        if (failure == null) {
          failure = e;
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
