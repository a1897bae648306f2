package dev.tidemark.server.http;

import static io.netty.handler.codec.http.HttpResponseStatus.CONTINUE;
import static io.netty.handler.codec.http.HttpResponseStatus.REQUEST_TIMEOUT;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Serves one connection's requests in order, one at a time. Runs on the listener's event loop. */
final class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);
  private static final int MAX_PIPELINED_REQUESTS = 64;

  /**
   * The limit on buffered request bytes. Reading pauses while a request waits, so only the bytes of
   * one socket read can accumulate.
   */
  private static final int MAX_WAITING_BYTES = 256 << 10;

  /** Each state has a time limit that the peer cannot extend by sending or reading a little. */
  private enum State {
    IDLE(60),
    RECEIVING(10),
    HANDLING(120),
    SENDING(30),
    /**
     * Discards input, because closing with unread bytes sends a reset, which could drop the
     * response.
     */
    CLOSING(2),
    CLOSED(0);
    private final int limitSeconds;

    State(int limitSeconds) {
      this.limitSeconds = limitSeconds;
    }
  }

  private final Channel channel;
  private final Router router;
  private final MemoryBudget memory;
  private final Consumer<HttpConnection> onEnded;
  private final ArrayDeque<HttpObject> received = new ArrayDeque<>();
  private State state = State.RECEIVING;
  private int secondsInState;
  private boolean inputEnded;
  private int waitingRequests;
  private int waitingBytes;
  private @Nullable HttpCall call;
  private @Nullable Future<?> ticker;

  HttpConnection(
      Channel channel, Router router, MemoryBudget memory, Consumer<HttpConnection> onEnded) {
    this.channel = channel;
    this.router = router;
    this.memory = memory;
    this.onEnded = onEnded;
  }

  void start() {
    channel.pipeline().addLast(new HttpRequestDecoder(), new HttpResponseEncoder(), this);
    ticker = channel.eventLoop().scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
  }

  /**
   * Whether the connection can be closed without abandoning work. A login in progress is not
   * treated as work, since anybody can attempt one.
   */
  boolean isDispensable() {
    return state != State.HANDLING || (call != null && call.isAuthenticating());
  }

  int secondsInState() {
    return secondsInState;
  }

  private void transitionTo(State next) {
    state = next;
    secondsInState = 0;
  }

  private void tick() {
    if (++secondsInState <= state.limitSeconds) {
      return;
    }
    if (state == State.RECEIVING && call != null) {
      send(
          router.replyTo(
              new HttpException(
                  REQUEST_TIMEOUT,
                  "REQUEST_TIMED_OUT",
                  "The request body did not arrive within "
                      + state.limitSeconds
                      + " s. Check its Content-Length.")),
          false);
    } else {
      close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object part) {
    if (state == State.CLOSING || !channel.isOpen()) {
      ReferenceCountUtil.release(part);
      return;
    }
    enqueue((HttpObject) part);
    drain();
    if (waitingRequests > MAX_PIPELINED_REQUESTS || waitingBytes > MAX_WAITING_BYTES) {
      var _ = channel.close();
    }
  }

  /**
   * Queues a part of a request. Merges the chunks of a queued body, because the decoder emits one
   * object per chunk, however small.
   */
  private void enqueue(HttpObject part) {
    waitingRequests += part instanceof HttpRequest ? 1 : 0;
    waitingBytes += bytesOf(part);
    if (received.isEmpty()
        || !(part instanceof HttpContent chunk)
        || part instanceof LastHttpContent
        || part.decoderResult().isFailure()) {
      received.add(part);
      return;
    }
    if (!(received.peekLast() instanceof JoinedChunks)) {
      received.add(new JoinedChunks());
    }
    ((JoinedChunks) received.getLast()).content().writeBytes(chunk.content());
    chunk.release();
  }

  private static int bytesOf(HttpObject part) {
    return part instanceof HttpContent content ? content.content().readableBytes() : 0;
  }

  private static final class JoinedChunks extends DefaultHttpContent {
    JoinedChunks() {
      super(Unpooled.buffer());
    }
  }

  private void drain() {
    while ((state == State.IDLE || state == State.RECEIVING) && !received.isEmpty()) {
      HttpObject part = received.remove();
      waitingRequests -= part instanceof HttpRequest ? 1 : 0;
      waitingBytes -= bytesOf(part);
      try {
        accept(part);
      } catch (HttpException e) {
        send(router.replyTo(e), false);
      } finally {
        ReferenceCountUtil.release(part);
      }
    }
    if (inputEnded && call != null) {
      call.abandon();
    }
    if (inputEnded && state != State.HANDLING && state != State.SENDING) {
      close();
    } else {
      channel.config().setAutoRead(received.isEmpty() || state == State.CLOSING);
    }
  }

  private void accept(HttpObject part) {
    if (part.decoderResult().isFailure()) {
      throw HttpException.malformed(part.decoderResult().cause());
    }
    if (part instanceof HttpRequest head) {
      transitionTo(State.RECEIVING);
      call = new HttpCall(head, memory.new Account(), channel);
      if (router.mustAuthenticateBody(call)) {
        authenticate(call, head);
        return;
      }
      sendContinueIfExpected(head);
    }
    HttpCall current = Objects.requireNonNull(call);
    if (part instanceof HttpContent content) {
      current.append(content.content());
    }
    if (part instanceof LastHttpContent) {
      transitionTo(State.HANDLING);
      var _ =
          router
              .handle(current)
              .thenAcceptAsync(
                  reply -> send(reply, current.keepsAlive() && !isRejectedLogin(reply)),
                  channel.eventLoop());
    }
  }

  /**
   * Authenticates a request before reading its body, so that unauthenticated clients cannot fill
   * the memory for request bodies.
   */
  private void authenticate(HttpCall current, HttpRequest head) {
    transitionTo(State.HANDLING);
    var _ =
        router
            .authenticate(current)
            .thenAcceptAsync(
                rejection -> {
                  if (rejection.isPresent()) {
                    send(rejection.get(), false);
                  } else if (!channel.isActive()) {
                    close();
                  } else {
                    transitionTo(State.RECEIVING);
                    sendContinueIfExpected(head);
                    drain();
                  }
                },
                channel.eventLoop());
  }

  /**
   * Whether the reply rejects a login. The connection is then closed; otherwise pipelined attempts
   * could hold it open for one failure delay each.
   */
  private static boolean isRejectedLogin(HttpReply reply) {
    return reply.status().equals(HttpResponseStatus.UNAUTHORIZED);
  }

  private void sendContinueIfExpected(HttpRequest head) {
    if (HttpUtil.is100ContinueExpected(head)) {
      var _ = channel.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, CONTINUE));
    }
  }

  private void send(HttpReply reply, boolean keepAlive) {
    if (!channel.isActive()) {
      close();
      return;
    }
    transitionTo(State.SENDING);
    HttpReply.Parts rest = call == null || call.isHead() ? null : reply.rest();
    boolean staysOpen = keepAlive && reply.rest() == null;
    ReplyWriter.write(
        channel,
        reply,
        call,
        staysOpen,
        rest == null ? () -> onSent(staysOpen) : () -> requestPart(rest));
  }

  /** A stream has one part in memory at a time, so a slow reader slows only its own stream. */
  private void requestPart(HttpReply.Parts rest) {
    if (state != State.SENDING) {
      return;
    }
    Objects.requireNonNull(call).releaseResponse();
    transitionTo(State.HANDLING);
    var _ =
        rest.next()
            .whenCompleteAsync(
                (part, failure) -> {
                  if (failure != null || !channel.isActive()) {
                    close();
                    return;
                  }
                  transitionTo(State.SENDING);
                  ReplyWriter.writePart(
                      channel,
                      part,
                      part.length == 0 ? () -> onSent(false) : () -> requestPart(rest));
                },
                channel.eventLoop());
  }

  private void onSent(boolean keepAlive) {
    if (state != State.SENDING) {
      return;
    }
    endCall();
    transitionTo(keepAlive ? State.IDLE : State.CLOSING);
    if (!keepAlive && channel instanceof DuplexChannel socket) {
      var _ = socket.shutdownOutput();
    }
    drain();
  }

  private void endCall() {
    if (call != null) {
      call.release();
      call = null;
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true;
      drain();
    }
  }

  /**
   * Keeps the connection's slot occupied until its request has been handled, so that a client
   * cannot pile up work by reconnecting.
   */
  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (isDispensable()) {
      close();
    } else if (call != null) {
      call.abandon();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.atLevel(cause instanceof IOException ? Level.DEBUG : Level.ERROR)
        .setCause(cause)
        .log("Closing the HTTP connection from {}", channel.remoteAddress());
    var _ = channel.close();
  }

  void close() {
    transitionTo(State.CLOSED);
    Objects.requireNonNull(ticker).cancel(false);
    endCall();
    received.forEach(ReferenceCountUtil::release);
    received.clear();
    onEnded.accept(this);
    var _ = channel.close();
  }
}
