package dev.tidemark.server.s3;

import dev.tidemark.env.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to upload, which is given up once it stops moving. A socket's timeout does not cover
 * writes, and a limit on the whole request would also end a slow upload that is healthy.
 *
 * <p>Another thread sends the request, and is interrupted when the attempt is given up. Only the
 * caller's thread reads the content: an interrupt would close the channel of a log's file, and the
 * content may be released as soon as the caller has returned.
 */
final class WatchedUpload {
  private static final int CHUNK_BYTES = 256 << 10;

  private final ObjectStore.Source content;

  /**
   * What the sender needs from the caller's thread. It waits for each, so there are at most two.
   */
  private final BlockingQueue<FutureTask<?>> steps = new LinkedBlockingQueue<>();

  private final List<InputStream> opened = new ArrayList<>();
  private volatile long movedNs = System.nanoTime();
  private volatile boolean isOver;

  WatchedUpload(ObjectStore.Source content) {
    this.content = content;
  }

  /** The request's body. */
  InputStream open() {
    return new Body();
  }

  /** Sends the request in another thread, which a silent peer may keep for longer. */
  <T> T run(ExecutorService threads, Duration maxSilence, Callable<T> request) throws IOException {
    FutureTask<T> response =
        new FutureTask<>(request) {
          @Override
          protected void done() {
            steps.add(new FutureTask<>(() -> true)); // wakes the caller
          }
        };
    threads.execute(response);
    try {
      while (!response.isDone()) {
        long leftNs = movedNs + maxSilence.toNanos() - System.nanoTime();
        if (leftNs <= 0) {
          throw new IOException("the store has been silent for " + maxSilence.toSeconds() + " s");
        }
        FutureTask<?> step = steps.poll(leftNs, TimeUnit.NANOSECONDS);
        if (step != null) {
          step.run();
          movedNs = System.nanoTime();
        }
      }
      return resultOf(response);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } finally {
      isOver = true;
      response.cancel(true);
      steps.forEach(step -> step.cancel(false));
      for (InputStream source : opened) {
        source.close();
      }
    }
  }

  private static <T> T resultOf(Future<T> task) throws IOException {
    try {
      return task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  private final class Body extends InputStream {
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private @Nullable InputStream source;
    private int position;
    private int limit;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      movedNs = System.nanoTime();
      if (position == limit) {
        FutureTask<Integer> step = new FutureTask<>(this::fill);
        steps.add(step);
        if (isOver) {
          throw new IOException("the upload was given up");
        }
        limit = resultOf(step);
        position = 0;
      }
      int count = Math.min(length, limit - position);
      System.arraycopy(chunk, position, bytes, offset, count);
      position += count;
      return limit == 0 ? -1 : count;
    }

    private int fill() throws IOException {
      if (source == null) {
        source = content.open();
        opened.add(source);
      }
      return source.readNBytes(chunk, 0, chunk.length);
    }
  }
}
