package dev.tidemark.server.diagnosis;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.node.Broker;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Sends a diagnosis's requests to this process's broker without a socket. A standalone node needs
 * that: it has no credentials for its own listeners, and may advertise an address that only its
 * clients can reach. Like every node it acts as a super user, so no caller's request may be passed
 * on through it.
 */
record InProcessCaller(LocalBroker local, String listener) implements Caller {
  private static final String USER_PREFIX = "User:";

  @Override
  public ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs)
      throws IOException {
    Exchange exchange = new Exchange(frame.slice(Integer.BYTES, frame.remaining() - Integer.BYTES));
    try {
      return local.call(timeoutMs, exchange::start).join();
    } catch (CompletionException e) {
      throw new IOException(ClusterCalls.reason(e), e);
    } finally {
      var unused =
          local.<Boolean>call(
              Caller.DEFAULT_TIMEOUT_MS,
              (broker, done) -> {
                exchange.end();
                done.complete(true);
              });
    }
  }

  /** A connection that carries one request. Used on the data shard. */
  private final class Exchange implements Connection, InboundFrame {
    private final ByteBuffer request;
    private CompletableFuture<ByteBuffer> response = new CompletableFuture<>();
    private Connection.Listener receiver = Connection.Listener.DISCARDING;

    Exchange(ByteBuffer request) {
      this.request = request;
    }

    void start(Broker broker, CompletableFuture<ByteBuffer> result) {
      response = result;
      receiver = broker.acceptInProcess(this);
      receiver.onFrame(this, this);
    }

    void end() {
      receiver.onClosed(this);
    }

    @Override
    public void send(OutboundFrame frame) {
      ByteBuffer bytes = ByteBuffer.allocate(frame.length());
      // Only Fetch responses have file slices.
      frame.parts().forEach(part -> bytes.put(((OutboundFrame.Bytes) part).buffer().duplicate()));
      response.complete(bytes.position(Integer.BYTES).slice());
    }

    @Override
    public Optional<String> tlsPrincipal() {
      return Arrays.stream(
              AuthorizerConfigs.forAuthorizer(local.config())
                  .getOrDefault("super.users", "")
                  .split(";"))
          .map(String::strip)
          .filter(one -> one.startsWith(USER_PREFIX))
          .map(one -> one.substring(USER_PREFIX.length()))
          .findFirst();
    }

    @Override
    public void close() {
      response.completeExceptionally(new EOFException("the broker rejected the request"));
    }

    @Override
    public void closeAfterSending() {
      close();
    }

    @Override
    public ByteBuffer buffer() {
      return request;
    }

    @Override
    public String id() {
      return "diagnosis";
    }

    @Override
    public InetAddress remoteAddress() {
      return InetAddress.getLoopbackAddress();
    }

    @Override
    public int remotePort() {
      return 0;
    }

    @Override
    public String listenerName() {
      return listener;
    }

    @Override
    public String securityProtocol() {
      return "PLAINTEXT";
    }

    @Override
    public void release() {}

    @Override
    public void limitFrameBytes(int maxBytes) {}

    @Override
    public void pauseReading(boolean pause) {}
  }
}
