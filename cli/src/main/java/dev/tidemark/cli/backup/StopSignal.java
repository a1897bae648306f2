package dev.tidemark.cli.backup;

import dev.tidemark.cli.common.ExitCodes;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Turns SIGTERM and Ctrl-C into an interrupt, so that a backup releases its target's lock. */
final class StopSignal implements AutoCloseable {
  /** A backup may be killed at any point, so a request that hangs is not waited for. */
  private static final long TIMEOUT_MS = 10_000;

  /** A library may swallow an interrupt. */
  private static final long REPEAT_MS = 2_000;

  private final Thread worker = Thread.currentThread();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread hook;

  /**
   * Watches over the calling thread until it is closed.
   *
   * @param isSuccess whether a signal is how the command normally ends, so that it exits with 0
   */
  StopSignal(boolean isSuccess) {
    hook = new Thread(() -> stop(isSuccess), "stop");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  private void stop(boolean isSuccess) {
    try {
      for (long waitedMs = 0; waitedMs < TIMEOUT_MS; waitedMs += REPEAT_MS) {
        worker.interrupt();
        if (closed.await(REPEAT_MS, TimeUnit.MILLISECONDS)) {
          break;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    System.err.println("Stopped. The next run continues with what has been copied.");
    if (isSuccess) {
      System.out.flush();
      Runtime.getRuntime().halt(ExitCodes.OK);
    }
  }

  /** After a signal this never returns, so that the interrupt is not reported as a failure. */
  @Override
  public void close() {
    closed.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      new Semaphore(0).acquireUninterruptibly();
    }
  }
}
