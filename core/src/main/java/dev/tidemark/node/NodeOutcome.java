package dev.tidemark.node;

import dev.tidemark.env.Reply;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes a quorum failure to the startup callback or, after the startup, to the fatal error
 * handler. Owned by the data shard.
 */
final class NodeOutcome implements Reply<Broker> {
  private final Reply<Broker> start;
  private final Consumer<String> fatalErrorHandler;
  private @Nullable String explanation;
  private boolean startEnded;

  NodeOutcome(Reply<Broker> start, Consumer<String> fatalErrorHandler) {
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
      fail(new IOException(reason));
    }
  }

  @Override
  public void succeed(Broker node) {
    if (!startEnded) {
      startEnded = true;
      start.succeed(node);
    }
  }

  @Override
  public void fail(Throwable cause) {
    if (!startEnded) {
      startEnded = true;
      start.fail(
          explanation == null ? cause : new IOException(cause.getMessage() + " " + explanation));
    }
  }
}
