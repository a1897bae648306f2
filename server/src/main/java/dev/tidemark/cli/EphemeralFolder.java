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

/**
 * A temporary folder that goes with the process, also when a signal ends that before its brokers
 * are ready. It goes only after they have stopped, or given up their start: whoever still starts
 * would make it anew.
 */
final class EphemeralFolder {
  /** A signal waits so long for a start that is under way to end. */
  private static final long START_END_S = 30;

  /** How long brokers whose start has not ended by then may bring files back. */
  private static final long MAX_NS = 2_000_000_000L;

  private static final long PAUSE_NS = 10_000_000;

  private final CountDownLatch startEnded = new CountDownLatch(1);
  private @Nullable Path path;
  private boolean ending;
  private boolean goesWithBrokers;

  private EphemeralFolder() {}

  static EphemeralFolder create() throws IOException {
    EphemeralFolder folder = new EphemeralFolder();
    // Before there is one: a signal may come at any time.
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
      throw CommandFailure.failed("the process was told to end before its brokers were ready");
    }
    return made;
  }

  /** From now on those who stop the brokers delete it. */
  synchronized void leaveToBrokers() {
    goesWithBrokers = true;
  }

  /** The brokers are ready or have given up: no start writes here any more. */
  void noteStartEnded() {
    startEnded.countDown();
  }

  /** The process ends; true if nobody else deletes the folder. */
  private synchronized boolean isLeftAlone() {
    ending = true;
    return !goesWithBrokers;
  }

  /** True once the process ends before the brokers were ready. */
  synchronized boolean isEnding() {
    return ending;
  }

  private void endEarly() {
    if (isLeftAlone()) {
      ServerLogging.quiet(); // nobody needs to know how a start goes that is called off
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

  /** Deletes it with all it holds. */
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
          System.err.println("tidemark: " + FailureText.of(e) + "; delete it yourself");
          return;
        }
        LockSupport.parkNanos(PAUSE_NS); // a broker that starts has just made another file
      }
    }
  }
}
