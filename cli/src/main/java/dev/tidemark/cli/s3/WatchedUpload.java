package dev.tidemark.cli.s3;

import dev.tidemark.env.ObjectStore;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One attempt to upload, which is given up once it stops moving. A socket's timeout does not cover
 * writes, and a limit on the whole request would also end a slow upload that is healthy.
 */
final class WatchedUpload {
  private final ObjectStore.Source content;
  private volatile long movedNs = System.nanoTime();
  private volatile boolean isAbandoned;

  WatchedUpload(ObjectStore.Source content) {
    this.content = content;
  }

  /** The request's body. */
  InputStream open() {
    try {
      return new FilterInputStream(content.open()) {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          if (isAbandoned) {
            throw new IOException("the upload was given up");
          }
          movedNs = System.nanoTime();
          return in.read(bytes, offset, length);
        }
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends the request in another thread, which a silent peer may keep for longer. */
  <T> T run(ExecutorService threads, Duration maxSilence, Callable<T> request) throws IOException {
    Future<T> response = threads.submit(request);
    try {
      for (long leftNs = maxSilence.toNanos();
          leftNs > 0;
          leftNs = movedNs + maxSilence.toNanos() - System.nanoTime()) {
        try {
          return response.get(leftNs, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
          // It may have moved meanwhile.
        }
      }
      throw new IOException("the store has been silent for " + maxSilence.toSeconds() + " s");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } finally {
      isAbandoned = true;
      response.cancel(true);
    }
  }
}
