package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.PositionException;
import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/** A thread that repeats a client's step. An error that faults do not explain ends it. */
public final class ClientLoop {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(90);

  /** One repetition. */
  public interface Step {
    void run() throws Exception;
  }

  private final Thread thread;
  private final AtomicInteger steps = new AtomicInteger();
  private volatile boolean stopped;
  private volatile @Nullable Throwable failure;

  /** Pausing {@code pauseMs} after each step leaves CPU time for the nodes. */
  public ClientLoop(String name, long pauseMs, Step step) {
    thread = new Thread(() -> repeat(step, pauseMs), name);
  }

  public void start() {
    thread.start();
  }

  private void repeat(Step step, long pauseMs) {
    try {
      while (!stopped) {
        try {
          step.run();
          steps.incrementAndGet();
        } catch (KafkaException | ExecutionException e) {
          if (!isRetriable(e)) {
            throw e;
          }
        }
        Thread.sleep(pauseMs);
      }
    } catch (Exception | AssertionError e) {
      failure = e;
    }
  }

  static boolean isRetriable(Throwable error) {
    return error instanceof RetriableException
        || (error instanceof PositionException position
            && position.reason() == PositionException.Reason.POSITION_PENDING)
        || (error.getCause() != null && isRetriable(error.getCause()));
  }

  /**
   * Stops once one more step has succeeded and the load has reached its goal, which a busy machine
   * may not allow during the faults. Throws the error that ended the loop early, if any.
   */
  public void stopWhen(String goal, Callable<Boolean> isReached) throws Exception {
    int before = steps.get();
    Await.until(goal, () -> failure != null || (steps.get() > before && isReached.call()));
    stopped = true;
    join();
    if (failure != null) {
      throw new AssertionError(thread.getName() + " failed", failure);
    }
  }

  public String name() {
    return thread.getName();
  }

  /** The number of successful steps. Throws the error that ended the loop early, if any. */
  public int steps() {
    if (failure != null) {
      throw new AssertionError(name() + " failed", failure);
    }
    return steps.get();
  }

  /** Waits for the thread of a loop that was stopped or abandoned. */
  public void join() {
    try {
      thread.join(STOP_TIMEOUT.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    assertThat(thread.isAlive()).as("%s runs after %s", name(), STOP_TIMEOUT).isFalse();
  }

  public void abandon() {
    stopped = true;
    thread.interrupt();
  }
}
