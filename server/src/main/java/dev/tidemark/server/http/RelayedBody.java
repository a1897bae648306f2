package dev.tidemark.server.http;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Another broker's response body, read one piece at a time so that a slow caller slows that broker.
 */
final class RelayedBody implements Flow.Subscriber<List<ByteBuffer>> {
  /** Twice the interval of an event stream's heartbeats. */
  private static final long SILENCE_TIMEOUT_SECONDS = 30;

  private final HttpCall call;
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private CompletableFuture<byte[]> pending = new CompletableFuture<>();
  private @Nullable CompletableFuture<byte[]> end;

  RelayedBody(HttpCall call) {
    this.call = call;
  }

  /** Returns the next piece, which is empty at the end. */
  CompletableFuture<byte[]> next() {
    CompletableFuture<byte[]> piece = new CompletableFuture<>();
    synchronized (this) {
      if (end != null) {
        return end;
      }
      pending = piece;
    }
    var _ = subscription.thenAccept(one -> one.request(1));
    return piece.orTimeout(SILENCE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Reads to the end, within the listener's memory budget. */
  CompletableFuture<byte[]> whole(ByteArrayOutputStream read) {
    return next()
        .thenComposeAsync(
            piece -> {
              if (piece.length == 0) {
                call.releaseResponse();
                return CompletableFuture.completedFuture(read.toByteArray());
              }
              if (call.method()
                  .equals("GET")) { // a write has taken effect, and its response is small
                call.reserve(piece.length);
              }
              read.writeBytes(piece);
              return whole(read);
            },
            call.loop());
  }

  @Override
  public void onSubscribe(Flow.Subscription started) {
    subscription.complete(started);
    call.whenEnded(() -> {
      if (!hasEnded()) {
        started.cancel();
      }
    });
  }

  private synchronized boolean hasEnded() {
    return end != null;
  }

  @Override
  public synchronized void onNext(List<ByteBuffer> buffers) {
    ByteBuffer piece = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(piece::put);
    if (piece.capacity() == 0) {
      subscription.join().request(1);
    } else {
      pending.complete(piece.array());
    }
  }

  @Override
  public synchronized void onError(Throwable failure) {
    end = CompletableFuture.failedFuture(failure);
    pending.completeExceptionally(failure);
  }

  @Override
  public synchronized void onComplete() {
    end = CompletableFuture.completedFuture(new byte[0]);
    pending.complete(new byte[0]);
  }
}
