package dev.tidemark.server.net;

import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.env.Connection;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.network.ClientErrorLogLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Listener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A peer's connection on its shard. Frames sent during a burst of reads are flushed together at the
 * end of the burst. Other frames are flushed at the end of the event loop's turn, so that the
 * responses completed by one high watermark advance share a write.
 */
@SuppressWarnings("FutureReturnValueIgnored") // see exceptionCaught and channelInactive
final class NettyConnection extends ChannelInboundHandlerAdapter
    implements Connection, FrameReader.Sink, HeldFrames.Holder {
  private static final Logger LOG = LoggerFactory.getLogger(NettyConnection.class);

  /** Above this many unsent bytes, reading from the peer pauses until all have been sent. */
  private static final long MAX_UNSENT_BYTES = 256 << 10;

  /** The first two bytes that a TLS client sends. */
  private static final int TLS_HANDSHAKE_RECORD = 0x1603;

  private static final int PAUSED_BY_LISTENER = 1;
  private static final int PAUSED_BY_MEMORY = 2;
  private static final int PAUSED_BY_UNSENT = 4;

  private final SocketChannel channel;
  private final ConnectionOwner owner;

  private final String id;
  private final InetSocketAddress remote;
  private final FrameReader reader;
  private final FrameWriter writer;
  private final boolean encrypted;
  private final Runnable flushAfterTurn = this::flushAfterTurn;
  private Optional<String> tlsPrincipal = Optional.empty();
  private @Nullable Listener listener;

  private ShardNetwork network;
  private boolean classified;
  private int pauses;
  private boolean inBurst;
  private boolean needsFlush;
  private boolean flushScheduled;
  private boolean timesWrites;
  private long writeTimeNs;
  private boolean awaitsDrain;
  private boolean inputEnded;
  private boolean closing;
  private @Nullable Future<?> idleTimer;
  private boolean isHolder;
  private int heldFrames;
  private long releasedFrames;
  private long lastActiveNs = System.nanoTime();

  NettyConnection(SocketChannel channel, ConnectionOwner owner, long number) {
    this.channel = channel;
    this.owner = owner;
    this.network = owner.network();
    this.remote = channel.remoteAddress();
    InetSocketAddress local = channel.localAddress();
    this.id = address(local) + "-" + address(remote) + "-0-" + number;
    this.reader =
        new FrameReader(
            this, network.memory(), network.scratch(), network.config().maxRequestBytes());
    this.encrypted = ListenerProtocols.usesTls(owner.securityProtocol());
    if (encrypted) {
      this.writer = new ChunkedFrameWriter(channel, this::onUnwritable);
    } else {
      this.writer = new PlainFrameWriter(channel);
      channel.config().setRecvByteBufAllocator(reader);
    }
  }

  private static String address(InetSocketAddress address) {
    return address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  FrameReader reader() {
    return reader;
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public InetAddress remoteAddress() {
    return remote.getAddress();
  }

  @Override
  public int remotePort() {
    return remote.getPort();
  }

  @Override
  public String listenerName() {
    return owner.name();
  }

  @Override
  public String securityProtocol() {
    return owner.securityProtocol();
  }

  @Override
  public Optional<String> tlsPrincipal() {
    return tlsPrincipal;
  }

  @Override
  public void limitFrameBytes(int maxBytes) {
    reader.limitFrameBytes(maxBytes);
  }

  // ---- sending

  @Override
  public void send(OutboundFrame frame) {
    if (closing || !channel.isOpen()) {
      frame.release();
      return;
    }
    try {
      writer.write(frame);
    } catch (IOException | OutOfMemoryError e) {
      onUnwritable(e);
      return;
    }
    if (writer.unsentBytes() > MAX_UNSENT_BYTES) {
      flush();
      return;
    }
    if (network.sendsImmediately() && !awaitsDrain) {
      writer.flush(); // the listener still gets onDrained after its event
    }
    needsFlush = true;
    if (!inBurst && !flushScheduled) {
      flushScheduled = true;
      ((SingleThreadEventLoop) channel.eventLoop()).executeAfterEventLoopIteration(flushAfterTurn);
    }
  }

  private void flushAfterTurn() {
    flushScheduled = false;
    if (needsFlush && !closing) {
      flush();
    }
  }

  private void onUnwritable(Throwable cause) {
    LOG.error("Closing connection {}: a response could not be built: {}", id, cause.getMessage());
    close();
  }

  private void flush() {
    needsFlush = false;
    long startNs = timesWrites ? System.nanoTime() : 0;
    writer.flush();
    writeTimeNs += timesWrites ? System.nanoTime() - startNs : 0;
    if (isClosed()) {
      return;
    }
    if (writer.isEmpty()) {
      onDrained();
      return;
    }
    if (writer.unsentBytes() > MAX_UNSENT_BYTES) {
      pause(PAUSED_BY_UNSENT);
    }
    awaitDrain();
    network.unsent().update(this, unsentBytesInMemory()); // last: it may close this connection
  }

  @Override
  public long takeWriteTimeNs() {
    long taken = writeTimeNs;
    timesWrites = true;
    writeTimeNs = 0;
    return taken;
  }

  private boolean isClosed() {
    return channel.unsafe().outboundBuffer() == null;
  }

  /** The unsent bytes, excluding file slices. */
  long unsentBytesInMemory() {
    return writer.unsentBytesInMemory();
  }

  private void awaitDrain() {
    if (awaitsDrain) {
      return;
    }
    awaitsDrain = true;
    ChannelPromise drained = channel.newPromise();
    drained.addListener(result -> {
      awaitsDrain = false;
      if (!result.isSuccess() || isClosed()) {
        return; // channelInactive handles it
      }
      lastActiveNs = System.nanoTime();
      if (writer.isEmpty()) {
        onDrained();
      } else {
        network.unsent().onProgress(this);
        awaitDrain();
        // With TLS, the socket may have filled only now, which leaves a chunk in memory.
        network.unsent().update(this, unsentBytesInMemory());
      }
    });
    writer.awaitProgress(drained);
  }

  private void onDrained() {
    network.unsent().remove(this);
    resume(PAUSED_BY_UNSENT);
    if (closing) {
      channel.close();
    } else if (listener != null) {
      listener.onDrained(this);
    }
  }

  @Override
  public void close() {
    boolean sendsFirst = flushScheduled && !closing;
    closing = true;
    if (sendsFirst) {
      writer.flush();
    }
    channel.close();
  }

  @Override
  public void closeAfterSending() {
    if (!closing) {
      closing = true;
      pause(PAUSED_BY_LISTENER);
      flush();
    }
  }

  // ---- reading

  @Override
  public void pauseReading(boolean pause) {
    if (pause) {
      pause(PAUSED_BY_LISTENER);
    } else if (!closing) {
      resume(PAUSED_BY_LISTENER);
    }
  }

  private void pause(int reason) {
    if (pauses == 0) {
      channel.config().setAutoRead(false);
    }
    pauses |= reason;
  }

  private void resume(int reason) {
    if ((pauses & reason) != 0) {
      pauses &= ~reason;
      if (pauses == 0 && (reader.hasBuffered() || inputEnded)) {
        // Use a separate event: the caller may be in the middle of handling one of this peer's
        // frames.
        channel.eventLoop().execute(this::readBuffered);
      } else if (pauses == 0) {
        channel.config().setAutoRead(true);
      }
    }
  }

  @Override
  public void onNoMemory(int frameBytes) {
    pause(PAUSED_BY_MEMORY);
    network.memory().await(this, frameBytes);
  }

  /** Called when the frame that waited for memory may start. */
  void onMemoryFree() {
    if (closing) {
      return;
    }
    inBurst = true;
    resume(PAUSED_BY_MEMORY);
    try {
      reader.onMemoryFree();
    } catch (RuntimeException | OutOfMemoryError e) {
      channel.pipeline().fireExceptionCaught(e);
    }
    endBurst();
  }

  /** Continues with the frames that were already read when this connection was paused. */
  private void readBuffered() {
    if (pauses != 0 || closing) {
      return;
    }
    inBurst = true;
    try {
      reader.readBuffered();
    } catch (RuntimeException | OutOfMemoryError e) {
      channel.pipeline().fireExceptionCaught(e);
    }
    endBurst();
    if (inputEnded) {
      closeIfAllDelivered();
    } else if (pauses == 0 && !closing) {
      channel.config().setAutoRead(true);
    }
  }

  /**
   * Delivers the buffered frames before closing at the end of input. A producer with acks=0 may
   * close its socket right after writing, while reading is still paused.
   */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true;
      closeIfAllDelivered();
    }
  }

  private void closeIfAllDelivered() {
    if (pauses == 0 && !reader.hasBuffered()) {
      close();
    }
  }

  @Override
  public boolean wantsMore() {
    return pauses == 0 && !closing;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (owner.admit(this) && !encrypted) {
      accept();
    }
    armIdleTimer(network.config().maxIdleMs());
  }

  /**
   * Called when the TLS handshake is complete. Only then is the connection passed to its acceptor.
   */
  void onSecured(Optional<String> principal) {
    tlsPrincipal = principal;
    if (!closing && !network.shard().hasCrashed()) {
      accept();
    }
  }

  private void accept() {
    try {
      listener = owner.accepted(this);
    } catch (RuntimeException | StackOverflowError e) {
      onListenerFailure(e);
    }
  }

  void onTlsFailure(String description) {
    closeFor(
        ClientErrorLogLimiter.Kind.TLS_FAILED,
        "TLS failed on listener " + owner.name() + ": " + description);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (!classified) {
      classified = true;
      network = owner.classify(this, bytes);
      reader.setLimits(network.memory(), network.config().maxRequestBytes());
    }
    inBurst = true;
    if (encrypted) {
      reader.onDecrypted(bytes);
    } else {
      reader.onRead(bytes);
    }
  }

  @Override
  public void onFrame(ByteBuf whole) {
    heldFrames++;
    NettyFrame frame = new NettyFrame(this, whole.writerIndex(), whole);
    Listener target = listener;
    if (closing || target == null) {
      frame.release();
      return;
    }
    try {
      target.onFrame(this, frame);
    } catch (RuntimeException | StackOverflowError e) {
      onListenerFailure(e);
    }
    if (heldFrames > 0) {
      becomeHolder();
    }
  }

  @Override
  public void onUnfinished() {
    becomeHolder();
  }

  private void becomeHolder() {
    // Outbound connections are not tracked: the request timeout already bounds a slow response, and
    // closing earlier would only cause it to be fetched again.
    if (!isHolder && !closing && !owner.isOutbound()) {
      isHolder = true;
      network.memory().held().add(this);
    }
  }

  /** Called when one of this connection's frames is released. */
  void onReleased(int frameBytes) {
    heldFrames--;
    releasedFrames++;
    network.memory().release(frameBytes);
  }

  @Override
  public void onBadSize(int bytes) {
    if (!encrypted && bytes >>> Short.SIZE == TLS_HANDSHAKE_RECORD) {
      closeFor(
          ClientErrorLogLimiter.Kind.REQUEST_SIZE,
          "the peer speaks TLS, but listener %s is %s. Change the peer's security.protocol or port."
              .formatted(owner.name(), owner.securityProtocol()));
      return;
    }
    String description =
        owner.isOutbound()
            ? "the peer announced a response of %d bytes, but the allowed range is 0 to %d (-XX:MaxDirectMemorySize). Is the peer a node of this cluster?"
            : "the peer announced a request of %d bytes, but the allowed range is 0 to %d (socket.request.max.bytes, capped by direct memory). Is the peer a Kafka client?";
    if (reader.maxFrameBytes() < network.config().maxRequestBytes()) {
      description =
          "the peer announced a frame of %d bytes, but the allowed range is 0 to %d before authentication (sasl.server.max.receive.size). Does the peer use this listener's security protocol?";
    }
    closeFor(
        ClientErrorLogLimiter.Kind.REQUEST_SIZE,
        description.formatted(bytes, reader.maxFrameBytes()));
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    endBurst();
  }

  private void endBurst() {
    inBurst = false;
    lastActiveNs = System.nanoTime();
    if (needsFlush) {
      flush();
    }
  }

  // ---- HeldFrames.Holder

  @Override
  public boolean holdsFrames() {
    return heldFrames > 0 || reader.unfinishedBytes() > 0;
  }

  @Override
  public boolean isReceivingFrame() {
    return reader.unfinishedBytes() > 0 && (pauses & PAUSED_BY_LISTENER) == 0;
  }

  @Override
  public int unfinishedFrameBytes() {
    return reader.unfinishedBytes();
  }

  @Override
  public long receivedBytes() {
    return reader.receivedBytes();
  }

  @Override
  public long releasedFrames() {
    return releasedFrames;
  }

  @Override
  public void onUntracked() {
    isHolder = false;
  }

  @Override
  public void closeForHoldingMemory() {
    int unfinished = reader.unfinishedBytes();
    String problem =
        unfinished > 0
            ? "its request of %d bytes is arriving too slowly".formatted(unfinished)
            : "its queued requests make no progress";
    closeFor(
        ClientErrorLogLimiter.Kind.MEMORY_HELD,
        problem + " while other connections wait for memory (queued.max.request.bytes)");
  }

  void closeForNotReading() {
    closeFor(
        ClientErrorLogLimiter.Kind.RESPONSES_NOT_READ,
        "the peer is not reading its responses, and unsent responses use too much memory");
  }

  // ---- closing

  private void closeFor(ClientErrorLogLimiter.Kind kind, String description) {
    if (!closing && network.errorLogLimiter().shouldLog(kind)) {
      LOG.warn("Closing connection {}: {}", id, description);
    }
    close();
  }

  /** Uses one timer per connection, rescheduled when it fires, instead of one per message. */
  private void armIdleTimer(long delayMs) {
    if (network.config().maxIdleMs() > 0) {
      idleTimer = channel.eventLoop().schedule(this::checkIdle, delayMs, TimeUnit.MILLISECONDS);
    }
  }

  private void checkIdle() {
    if (!channel.isOpen()) {
      return;
    }
    long maxIdleMs = network.config().maxIdleMs();
    long idleMs = (System.nanoTime() - lastActiveNs) / 1_000_000;
    if (idleMs >= maxIdleMs) {
      LOG.debug("Closing connection {}: idle for {} ms (connections.max.idle.ms).", id, idleMs);
      close();
    } else {
      armIdleTimer(maxIdleMs - idleMs);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    closing = true;
    if (idleTimer != null) {
      idleTimer.cancel(false); // it would keep this connection in memory until it is due
    }
    reader.close();
    writer.close();
    network.memory().remove(this);
    network.unsent().remove(this);
    owner.closed(this);
    Listener target = listener;
    listener = null;
    if (target != null && !network.shard().hasCrashed()) {
      try {
        target.onClosed(this);
      } catch (RuntimeException | StackOverflowError e) {
        onListenerFailure(e);
      }
    }
  }

  /**
   * Closes the connection after its listener threw. The failure is reported as contained only for
   * an inbound connection; on an outbound one, some component is still waiting for a response.
   */
  private void onListenerFailure(Throwable cause) {
    close();
    network
        .shard()
        .onFailure(
            owner.isOutbound()
                ? cause
                : new ContainedException("connection " + id + " is closed", cause));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (closing) {
      return; // a consequence of our own close
    }
    if (cause instanceof OutOfMemoryError) {
      LOG.error(
          "Closing connection {}: no memory for its frame: {}. Raise -XX:MaxDirectMemorySize in TIDEMARK_HEAP_OPTS.",
          id,
          cause.getMessage());
    } else if (cause instanceof IOException) {
      LOG.debug("Closing connection {}: {}", id, cause.getMessage());
    } else if (network.errorLogLimiter().shouldLog(ClientErrorLogLimiter.Kind.FAILED_REQUEST)) {
      LOG.error("Closing connection {} after an unexpected failure.", id, cause);
    }
    close();
  }
}
