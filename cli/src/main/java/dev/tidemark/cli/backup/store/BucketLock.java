package dev.tidemark.cli.backup.store;

import dev.tidemark.cli.common.FailureText;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStore.Content;
import dev.tidemark.env.ObjectStore.Entry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * An object that announces a command's work, and expires unless the command rewrites it. Each
 * command writes its own and then lists the others, so of two commands at least one sees the other.
 * Ages are differences between the store's own timestamps, so no clocks have to agree.
 */
final class BucketLock implements AutoCloseable {
  static final String FOLDER = "locks/";

  private static final int RENEWALS_PER_EXPIRY = 6;
  private static final Content CONTENT = Content.of(new byte[] {'\n'});

  /** A store that has failed the command must not delay its error. */
  private static final long FAREWELL_MS = 5_000;

  enum Kind {
    WRITER,
    READER,
    PRUNER;

    private String prefix() {
      return FOLDER + name().toLowerCase(Locale.ROOT) + "-";
    }
  }

  private final ObjectStore store;
  private final String key;
  private final Duration expiry;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(BucketTasks.DAEMONS);
  private final List<Entry> live = new ArrayList<>();
  private final List<Entry> expired = new ArrayList<>();
  private volatile long renewedNs = System.nanoTime();
  private volatile boolean hasLapsed;
  private volatile BucketTasks.Task chore = () -> {};

  private BucketLock(ObjectStore store, Kind kind, Duration expiry) {
    this.store = store;
    this.expiry = expiry;
    key = kind.prefix() + UUID.randomUUID();
  }

  static BucketLock announce(ObjectStore store, Kind kind, Duration expiry) throws IOException {
    BucketLock lock = new BucketLock(store, kind, expiry);
    store.put(lock.key, CONTENT);
    try {
      lock.listOthers();
    } catch (IOException e) {
      lock.close();
      throw e;
    }
    long intervalMs = expiry.toMillis() / RENEWALS_PER_EXPIRY;
    var _ =
        lock.thread.scheduleWithFixedDelay(
            lock::renew, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
    return lock;
  }

  private void listOthers() throws IOException {
    List<Entry> all = new ArrayList<>();
    store.list(FOLDER, all::add);
    Entry own =
        all.stream()
            .filter(entry -> entry.key().equals(key))
            .findAny()
            .orElseThrow(() ->
                new IOException("the store does not list " + key + ", which it has accepted"));
    for (Entry other : all) {
      if (!other.equals(own) && other.key().matches(FOLDER + "[a-z]+-[0-9a-f-]{36}")) {
        (own.modifiedMs() - other.modifiedMs() < expiry.toMillis() ? live : expired).add(other);
      }
    }
  }

  /** The locks of this kind that were live when this one was announced. */
  List<Entry> others(Kind kind) {
    return live.stream().filter(entry -> entry.key().startsWith(kind.prefix())).toList();
  }

  void deleteExpired() throws IOException {
    for (Entry entry : expired) {
      store.delete(entry.key());
    }
  }

  /** Tries to create this lock a second time. */
  boolean storeHonorsConditions() throws IOException {
    return !store.putIfAbsent(key, CONTENT);
  }

  private void renew() {
    long startNs = System.nanoTime();
    try {
      store.put(key, CONTENT);
      hasLapsed = hasLapsed();
      renewedNs = startNs;
    } catch (IOException e) {
      // The next renewal tries again, and the command's own requests report a lasting failure.
    }
  }

  /** Whether other commands may have taken it for expired. */
  boolean hasLapsed() {
    return hasLapsed || System.nanoTime() - renewedNs >= expiry.toNanos();
  }

  /** Runs a task for as long as the lock is held, and once more when it is closed. */
  void repeat(BucketTasks.Task task) {
    this.chore = task;
    long intervalMs = expiry.toMillis();
    var _ =
        thread.scheduleWithFixedDelay(
            () -> {
              try {
                task.run();
              } catch (IOException e) {
                System.err.println("Warning: " + FailureText.clause(e) + ".");
              }
            },
            intervalMs,
            intervalMs,
            TimeUnit.MILLISECONDS);
  }

  /** Deletes the object in the renewing thread, so that no renewal brings it back. */
  @Override
  public void close() {
    boolean wasInterrupted = Thread.interrupted();
    var deletion =
        thread.submit(() -> {
          try {
            chore.run();
          } finally {
            store.delete(key);
          }
          return true;
        });
    thread.shutdown();
    try {
      deletion.get(FAREWELL_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      // It expires.
    } catch (InterruptedException e) {
      wasInterrupted = true;
    }
    thread.shutdownNow();
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
