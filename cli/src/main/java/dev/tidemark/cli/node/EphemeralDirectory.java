package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.server.ServerLogging;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A temporary directory that is deleted on exit, even if a signal arrives before the brokers are
 * ready. Deletion waits until the brokers have stopped or aborted their startup, because a starting
 * broker would create the directory again.
 */
public final class EphemeralDirectory {
  /** How long the shutdown hook waits for a startup in progress to end. */
  private static final long STARTUP_WAIT_S = 30;

  /** How long deletion is retried while a broker that is still starting creates files. */
  private static final long DELETE_TIMEOUT_NS = 2_000_000_000L;

  private static final long BACKOFF_NS = 10_000_000;

  private final CountDownLatch startEnded = new CountDownLatch(1);
  private @Nullable Path path;
  private boolean exiting;
  private boolean ownedByBrokers;

  private EphemeralDirectory() {}

  public static EphemeralDirectory create() throws IOException {
    EphemeralDirectory directory = new EphemeralDirectory();
    // Installed before the directory exists, because a signal may arrive at any time.
    Runtime.getRuntime().addShutdownHook(new Thread(directory::onExit, "delete"));
    try {
      directory.createUnlessExiting();
    } catch (IOException e) {
      directory.onStartupEnded();
      throw e;
    }
    return directory;
  }

  private synchronized void createUnlessExiting() throws IOException {
    if (!exiting) {
      path = Files.createTempDirectory("tidemark-dev-");
    }
  }

  public synchronized Path path() throws CommandException {
    Path created = path;
    if (created == null || exiting) {
      throw CommandException.failed("the process was stopped before its brokers were ready");
    }
    return created;
  }

  /** Makes the brokers' shutdown hook responsible for deleting the directory. */
  synchronized void transferToBrokers() {
    ownedByBrokers = true;
  }

  /** Records that the startup has succeeded or failed, and so will create no more files. */
  public void onStartupEnded() {
    startEnded.countDown();
  }

  /**
   * Records that the JVM is exiting. Returns true if this class's hook must delete the directory.
   */
  private synchronized boolean markExiting() {
    exiting = true;
    return !ownedByBrokers;
  }

  /** Whether the JVM is exiting. */
  synchronized boolean isExiting() {
    return exiting;
  }

  private void onExit() {
    if (markExiting()) {
      ServerLogging.quiet(); // the errors of an aborted startup are noise
      try {
        boolean _ = startEnded.await(STARTUP_WAIT_S, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (markExiting()) {
        delete();
      }
    }
  }

  /** Deletes the directory and its contents. */
  void delete() {
    Path target;
    synchronized (this) {
      target = path;
    }
    if (target == null) {
      return;
    }
    long startNs = System.nanoTime();
    while (Files.exists(target)) {
      try {
        FileDirectory.deleteAll(target);
      } catch (IOException e) {
        if (System.nanoTime() - startNs > DELETE_TIMEOUT_NS) {
          System.err.println("tidemark: " + FailureText.of(e) + "; delete it manually");
          return;
        }
        LockSupport.parkNanos(BACKOFF_NS); // a starting broker has just created another file
      }
    }
  }
}
