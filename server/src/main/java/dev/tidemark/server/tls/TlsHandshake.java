package dev.tidemark.server.tls;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Adds TLS in front of a channel's other handlers, limits the handshake's time and input, and
 * reports the outcome. Used on the channel's event loop; the key exchange runs on an executor.
 */
final class TlsHandshake extends ChannelInboundHandlerAdapter {
  /** Input beyond this stays in the socket until the handshake has ended. */
  private static final int MAX_INPUT_BYTES = 64 << 10;

  /** How long a close waits for a peer that does not read the close_notify alert. */
  private static final long CLOSE_TIMEOUT_MS = 100;

  /** The limit on a handshake's total duration, even if it keeps making progress. */
  private static final long MAX_DURATION_MS = 60_000;

  private static final String TIMED_OUT = "the handshake timed out.";

  /** Chunks of 1 MiB. The JDK's ciphers are fastest on the heap, which frames never use. */
  private static final ByteBufAllocator JDK_BUFFERS =
      new PooledByteBufAllocator(false, 1, 1, 8192, 7, 64, 32, false);

  private final Channel channel;
  private final Executor executor;
  private final Consumer<SSLSession> onSecured;
  private final Consumer<String> onFailure;
  private final InputLimit inputLimit = new InputLimit();
  private @Nullable Function<ByteBuf, SSLEngine> engineFor;
  private @Nullable SSLEngine engine;
  private long stepTimeoutMs;
  private @Nullable Future<?> stepTimeout;
  private boolean secured;
  private boolean failed;

  /**
   * @param onFailure called at most once with the reason if TLS fails, even after the handshake;
   *     the channel is then closed. A peer that merely disconnects is not a failure.
   */
  TlsHandshake(
      Channel channel,
      Executor executor,
      Consumer<SSLSession> onSecured,
      Consumer<String> onFailure) {
    this.channel = channel;
    this.executor = executor;
    this.onSecured = onSecured;
    this.onFailure = onFailure;
  }

  /**
   * Starts the handshake as the client.
   *
   * @param timeoutMs how long the peer may take for each step. Time that this side spends on its
   *     own steps, or waiting for the executor, is not counted.
   */
  void connect(SSLEngine client, long timeoutMs) {
    start(timeoutMs);
    install(client);
  }

  /** Like {@link #connect}, as the server. The client's first record chooses the engine. */
  void accept(Function<ByteBuf, SSLEngine> server, long timeoutMs) {
    engineFor = server;
    start(timeoutMs);
  }

  private void start(long timeoutMs) {
    stepTimeoutMs = timeoutMs;
    awaitPeer();
    var _ = channel.closeFuture().addListener(closed -> stopWaiting());
    channel.pipeline().addFirst(this).addFirst(inputLimit);
  }

  private void install(SSLEngine chosen) {
    engine = chosen;
    SslHandler tls = new SslHandler(chosen, this::delegate);
    tls.setHandshakeTimeoutMillis(Math.max(stepTimeoutMs, MAX_DURATION_MS));
    tls.setCloseNotifyFlushTimeoutMillis(CLOSE_TIMEOUT_MS);
    if (!BoringSsl.isEngine(chosen)) {
      channel.config().setAllocator(JDK_BUFFERS);
    }
    channel.pipeline().addAfter(channel.pipeline().context(inputLimit).name(), null, tls);
  }

  private SSLSession session() {
    return requireNonNull(engine).getSession();
  }

  private void awaitPeer() {
    stopWaiting();
    if (!secured && channel.isOpen()) {
      stepTimeout =
          channel.eventLoop().schedule(() -> fail(TIMED_OUT), stepTimeoutMs, TimeUnit.MILLISECONDS);
    }
  }

  private void stopWaiting() {
    if (stepTimeout != null) {
      stepTimeout.cancel(false);
    }
  }

  private void delegate(Runnable task) {
    if (secured && !session().getProtocol().equals("TLSv1.3")) {
      // Rejected as in Kafka: renegotiation would bypass the handshake limits, and could change the
      // principal.
      channel
          .eventLoop()
          .execute(() -> fail("the peer attempted renegotiation, which is not supported."));
      return;
    }
    stopWaiting();
    executor.execute(() -> {
      // Skip closed channels, so that the backlog after a flood drains quickly.
      if (channel.isOpen()) {
        task.run();
        afterStep();
      }
    });
  }

  private void afterStep() {
    try {
      channel.eventLoop().execute(this::awaitPeer);
    } catch (RejectedExecutionException expected) {
      // The shard has stopped, and has closed the channel.
    }
  }

  void fail(String reason) {
    if (!failed) {
      failed = true;
      onFailure.accept(reason);
      var _ = channel.close();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
      context.fireUserEventTriggered(event);
    } else if (handshake.cause() instanceof SslHandshakeTimeoutException) {
      fail(TIMED_OUT);
    } else if (handshake.cause() instanceof SSLException cause) {
      fail(TlsErrors.ofConnection(cause));
    } else if (handshake.isSuccess() && !secured && !failed && channel.isActive()) {
      secured = true;
      stopWaiting();
      channel.pipeline().remove(inputLimit);
      channel.config().setAutoRead(true);
      onSecured.accept(session());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object decrypted) {
    if (secured && !failed) {
      context.fireChannelRead(decrypted);
    } else {
      ((ByteBuf) decrypted).release();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException) {
      fail(TlsErrors.ofConnection(cause));
    } else if (secured) {
      context.fireExceptionCaught(cause);
    } else {
      var _ = channel.close();
    }
  }

  /**
   * Limits the input during a handshake, because the TLS handler buffers all input while its task
   * waits for the executor.
   */
  private final class InputLimit extends ChannelDuplexHandler {
    private long bytes;

    /** The start of the client's first record, until it is whole. */
    private ByteBuf held = Unpooled.EMPTY_BUFFER;

    @Override
    public void channelRead(ChannelHandlerContext context, Object encrypted) {
      ByteBuf input = (ByteBuf) encrypted;
      if (engine == null) {
        input = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(context.alloc(), takeHeld(), input);
        if (ClientHello.isPartial(input)) {
          held = input;
          context.read();
          return;
        }
        try {
          install(requireNonNull(engineFor).apply(input));
        } catch (RuntimeException e) {
          input.release();
          throw e;
        }
      }
      bytes += input.readableBytes();
      if (bytes > MAX_INPUT_BYTES) {
        channel.config().setAutoRead(false);
      }
      context.fireChannelRead(input);
    }

    private ByteBuf takeHeld() {
      ByteBuf taken = held;
      held = Unpooled.EMPTY_BUFFER;
      return taken;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      takeHeld().release();
    }

    @Override
    public void read(ChannelHandlerContext context) {
      if (bytes <= MAX_INPUT_BYTES) {
        context.read();
      }
    }
  }
}
