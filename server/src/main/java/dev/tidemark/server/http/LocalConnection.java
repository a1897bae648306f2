package dev.tidemark.server.http;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.node.Broker;
import dev.tidemark.server.call.Caller;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries one Kafka request to this broker, in memory. A socket would not do: a
 * standalone node has no credentials of its own, and in a container it may be unable to reach its
 * advertised address. The broker applies the sender's ACLs and quotas.
 */
public final class LocalConnection implements Connection {
  private static final AtomicLong IDS = new AtomicLong();

  private final String id = "local-" + IDS.incrementAndGet();
  private final Sender sender;
  private final CompletableFuture<OutboundFrame> response = new CompletableFuture<>();

  /** Null unless the connection is open. Used on the data shard. */
  private Connection.@Nullable Listener listener;

  /** Who the broker takes the request to come from. It trusts this without authentication. */
  public record Sender(String user, InetAddress address, String listener) {}

  private record HeapFrame(ByteBuffer buffer) implements InboundFrame {
    @Override
    public void release() {}
  }

  private LocalConnection(Sender sender) {
    this.sender = sender;
  }

  /** Returns a caller that ignores the address that it is given. */
  public static Caller caller(LocalBroker local, Sender sender) {
    return (host, port, frame, timeoutMs) ->
        new LocalConnection(sender).exchange(local, Broker::acceptInProcess, frame, timeoutMs);
  }

  /** Like {@link #caller}, for the node's own requests, to which no ACL or quota applies. */
  public static Caller ownCaller(LocalBroker local) {
    var sender =
        new Sender("", InetAddress.getLoopbackAddress(), local.config().listeners().get(0).name());
    return (host, port, frame, timeoutMs) ->
        new LocalConnection(sender).exchange(local, Broker::acceptOwn, frame, timeoutMs);
  }

  private ByteBuffer exchange(
      LocalBroker local,
      BiFunction<Broker, Connection, Connection.Listener> accept,
      ByteBuffer frame,
      int timeoutMs)
      throws IOException {
    ByteBuffer request = frame.duplicate().position(frame.position() + Integer.BYTES).slice();
    try {
      local
          .<Boolean>call(
              timeoutMs,
              (broker, sent) -> {
                listener = accept.apply(broker, this);
                listener.onFrame(this, new HeapFrame(request));
                sent.complete(true);
              })
          .join();
      return copy(response.orTimeout(timeoutMs, TimeUnit.MILLISECONDS).join());
    } catch (CompletionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException(
          cause instanceof TimeoutException
              ? "no response within " + timeoutMs + " ms"
              : cause.getMessage(),
          e);
    } finally {
      response.cancel(false);
      var unusedRelease = response.thenAccept(OutboundFrame::release);
      var unusedClose =
          local.<Boolean>call(
              Integer.MAX_VALUE,
              (broker, closed) -> {
                if (listener != null) {
                  listener.onClosed(this);
                  listener = null;
                }
                closed.complete(true);
              });
    }
  }

  /** Reads the frame's file slices, so it must not run on the shard. Omits the size prefix. */
  private static ByteBuffer copy(OutboundFrame frame) throws IOException {
    ByteBuffer all = ByteBuffer.allocate(frame.length());
    for (OutboundFrame.Part part : frame.parts()) {
      switch (part) {
        case OutboundFrame.Bytes bytes -> all.put(bytes.buffer().duplicate());
        case OutboundFrame.Slice file -> {
          if (file.slice().read(all.slice(all.position(), file.length()), 0) < file.length()) {
            throw new EOFException("the log was truncated during the read");
          }
          all.position(all.position() + file.length());
        }
      }
    }
    return all.position(Integer.BYTES).slice();
  }

  @Override
  public void send(OutboundFrame frame) {
    if (!response.complete(frame)) {
      frame.release();
    }
  }

  @Override
  public void close() {
    response.completeExceptionally(new EOFException("it rejected the request; see its log"));
  }

  @Override
  public void closeAfterSending() {
    close();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public InetAddress remoteAddress() {
    return sender.address();
  }

  @Override
  public int remotePort() {
    return 0;
  }

  @Override
  public String listenerName() {
    return sender.listener();
  }

  @Override
  public String securityProtocol() {
    return "PLAINTEXT";
  }

  /** As with TLS, the sender is known before the connection opens. */
  @Override
  public Optional<String> tlsPrincipal() {
    return Optional.of(sender.user());
  }

  @Override
  public void limitFrameBytes(int maxBytes) {}

  @Override
  public void pauseReading(boolean pause) {}
}
