package dev.tidemark.cli.backup.store;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/** Runs a bounded amount of uploads and deletions beside the copy. One failure ends them all. */
final class BucketTasks implements AutoCloseable {
  private static final int THREADS = 16;

  /** The temporary space of the uploads that have begun. Four full chunks fit. */
  private static final int MAX_BYTES = 272 << 20;

  static final ThreadFactory DAEMONS =
      task -> {
        Thread thread = new Thread(task, "backup-bucket");
        thread.setDaemon(true);
        return thread;
      };

  interface Task {
    void run() throws IOException;
  }

  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS, DAEMONS);
  private final Semaphore room = new Semaphore(MAX_BYTES, true);
  private volatile @Nullable IOException failure;

  /** Waits until there is room for a task that holds {@code bytes}. */
  CompletableFuture<?> submit(long bytes, Task task) throws IOException {
    int share = (int) Math.min(MAX_BYTES, Math.max(bytes, MAX_BYTES / THREADS));
    acquire(share);
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    threads.execute(() -> {
      try {
        task.run();
        done.complete(true);
      } catch (IOException e) {
        failure = e;
        done.completeExceptionally(e);
      } catch (RuntimeException | Error e) {
        failure = new IOException(e);
        done.completeExceptionally(e);
      } finally {
        room.release(share);
      }
    });
    return done;
  }

  private void acquire(int share) throws IOException {
    try {
      room.acquire(share);
    } catch (InterruptedException e) {
      throw interrupted();
    }
    IOException earlier = failure;
    if (earlier != null) {
      room.release(share);
      throw earlier;
    }
  }

  /** Waits for all tasks, and throws if any has ever failed. */
  void awaitAll() throws IOException {
    acquire(MAX_BYTES);
    room.release(MAX_BYTES);
  }

  static void await(Future<?> task) throws IOException {
    try {
      task.get();
    } catch (InterruptedException e) {
      throw interrupted();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  static InterruptedIOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("interrupted while waiting for the bucket");
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
