package dev.tidemark.client;

import java.util.function.Consumer;

/** Closes Kafka clients, which throw from {@code close} on an interrupted thread. */
final class Closing {
  private Closing() {}

  /** Closes all, then throws the first failure. */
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
