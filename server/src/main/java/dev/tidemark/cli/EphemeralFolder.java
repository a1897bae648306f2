package dev.tidemark.cli;

import dev.tidemark.server.FileDirectory;
import dev.tidemark.server.ServerLogging;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A temporary directory that is deleted on exit, even if a signal arrives before the brokers are ready. Deletion waits until the brokers have stopped or aborted their startup, because a starting broker would create the directory again. */
final class EphemeralFolder {
  /** How long the shutdown hook waits for a startup in progress to end. */
  private static final long START_END_S = 30;

  /** How long deletion is retried while a broker that is still starting creates files. */
  private static final long MAX_NS = 2_000_000_000L;

  private static final long PAUSE_NS = 10_000_000;

  private final CountDownLatch startEnded = new CountDownLatch(1);
  private @Nullable Path path;
  private boolean ending;
  private boolean goesWithBrokers;

  private EphemeralFolder() {}

  static EphemeralFolder create() throws IOException {
    EphemeralFolder folder = new EphemeralFolder();
    // Installed before the directory exists, because a signal may arrive at any time.
    Runtime.getRuntime().addShutdownHook(new Thread(folder::endEarly, "delete"));
    try {
      folder.make();
    } catch (IOException e) {
      folder.noteStartEnded();
      throw e;
    }
    return folder;
  }

  private synchronized void make() throws IOException {
    if (!ending) {
      path = Files.createTempDirectory("tidemark-dev-");
    }
  }

  synchronized Path path() throws CommandFailure {
    Path made = path;
    if (made == null || ending) {
      throw CommandFailure.failed("the process was stopped before its brokers were ready");
    }
    return made;
  }

  /** Makes the brokers' shutdown hook responsible for deleting the directory. */
  synchronized void leaveToBrokers() {
    goesWithBrokers = true;
  }

  /** Records that startup has succeeded or failed, and creates no more files. */
  void noteStartEnded() {
    startEnded.countDown();
  }

  /** Records that the JVM is exiting. Returns true if this class's hook must delete the directory. */
  private synchronized boolean isLeftAlone() {
    ending = true;
    return !goesWithBrokers;
  }

  /** Whether the JVM is exiting. */
  synchronized boolean isEnding() {
    return ending;
  }

  private void endEarly() {
    if (isLeftAlone()) {
      ServerLogging.quiet(); // the errors of an aborted startup are noise
      try {
        boolean unused = startEnded.await(START_END_S, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (isLeftAlone()) {
        delete();
      }
    }
  }

  /** Deletes the directory and its contents. */
  void delete() {
    Path victim;
    synchronized (this) {
      victim = path;
    }
    if (victim == null) {
      return;
    }
    long beganNs = System.nanoTime();
    while (Files.exists(victim)) {
      try {
        FileDirectory.deleteAll(victim);
      } catch (IOException e) {
        if (System.nanoTime() - beganNs > MAX_NS) {
          System.err.println("tidemark: " + FailureText.of(e) + "; delete it manually");
          return;
        }
        LockSupport.parkNanos(PAUSE_NS); // a starting broker has just created another file
      }
    }
  }
}
