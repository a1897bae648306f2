package dev.tidemark.node;

import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes a quorum failure to the startup callback or, after the startup, to the fatal error
 * handler. Owned by the data shard.
 */
final class NodeOutcome implements Broker.Outcome {
  private final Broker.Outcome start;
  private final Consumer<String> fatalErrorHandler;
  private @Nullable String explanation;
  private boolean startEnded;

  NodeOutcome(Broker.Outcome start, Consumer<String> fatalErrorHandler) {
    this.start = start;
    this.fatalErrorHandler = fatalErrorHandler;
  }

  /** Sets a likely cause to append if the start fails; null for none. */
  void explainFailureWith(@Nullable String likelyCause) {
    explanation = likelyCause;
  }

  void onFatalError(String reason) {
    if (startEnded) {
      fatalErrorHandler.accept(reason);
    } else {
      onFailed(new IOException(reason));
    }
  }

  @Override
  public void onDone() {
    if (!startEnded) {
      startEnded = true;
      start.onDone();
    }
  }

  @Override
  public void onFailed(Throwable cause) {
    if (!startEnded) {
      startEnded = true;
      start.onFailed(
          explanation == null ? cause : new IOException(cause.getMessage() + " " + explanation));
    }
  }
}
