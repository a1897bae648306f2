package dev.tidemark.server.node;

import dev.tidemark.env.Reply;
import dev.tidemark.node.Broker;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Lets a thread outside the shards wait for a broker's startup or shutdown. */
final class BrokerOutcome implements Reply<Broker> {
  private final CountDownLatch completed = new CountDownLatch(1);
  private volatile @Nullable Throwable failure;

  /**
   * Runs {@code action}, waits for it to complete, and rethrows its failure.
   *
   * @param description names the action in the timeout message
   */
  static void await(String description, long timeoutMs, Consumer<Reply<Broker>> action)
      throws IOException, InterruptedException {
    BrokerOutcome outcome = new BrokerOutcome();
    action.accept(outcome);
    outcome.await(description, timeoutMs);
  }

  boolean isPending() {
    return completed.getCount() > 0;
  }

  void await(String description, long timeoutMs) throws IOException, InterruptedException {
    if (!completed.await(timeoutMs, TimeUnit.MILLISECONDS)) {
      throw new IOException("the " + description + " did not complete within " + timeoutMs + " ms");
    }
    Throwable failure = this.failure;
    if (failure instanceof IOException exception) {
      throw exception;
    }
    if (failure instanceof RuntimeException exception) {
      throw exception;
    }
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
  }

  @Override
  public void succeed(Broker node) {
    completed.countDown();
  }

  @Override
  public void fail(Throwable cause) {
    failure = cause;
    completed.countDown();
  }
}
