package dev.tidemark.server.net;

import static java.util.Objects.requireNonNull;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * A shard's event loop. Each turn serves the sockets that are ready and then runs queued events.
 * The loop reports how long each turn took, excluding the time spent waiting for work.
 */
final class ShardLoop extends SingleThreadIoEventLoop {
  /**
   * Queued events yield to the sockets after this long. Netty's own limit is one second, checked
   * every 64 events, so even work that is split into short events would stall every client.
   */
  private static final long MAX_EVENTS_NS = 1_000_000;

  private boolean inTurn;
  private boolean ranEvent;
  private long eventsStartNs;

  ShardLoop(ThreadFactory threads, IoHandlerFactory handlers, LoopStalls stalls) {
    // No parent group, because stopping a group starts a Netty thread that lingers for a second.
    super(null, threads, executor -> new TimedHandler(handlers.newHandler(executor), stalls));
  }

  @Override
  protected boolean runAllTasks(long timeoutNs) {
    inTurn = true;
    ranEvent = false;
    try {
      return super.runAllTasks(timeoutNs);
    } finally {
      inTurn = false;
    }
  }

  /**
   * Netty closes the sockets only if it sees the shutdown before a turn's events. Without a quiet
   * period there is no further turn, so a listener would keep its port.
   */
  @Override
  protected boolean confirmShutdown() {
    if (!isShuttingDown()) {
      return false;
    }
    ioHandler().prepareToDestroy();
    return super.confirmShutdown();
  }

  @Override
  protected @Nullable Runnable pollTask() {
    if (inTurn && hasTasks()) {
      long nowNs = System.nanoTime();
      if (!ranEvent) {
        ranEvent = true;
        eventsStartNs = nowNs;
      } else if (nowNs - eventsStartNs > MAX_EVENTS_NS) {
        return null;
      }
    }
    return super.pollTask();
  }

  /**
   * Wraps the transport's handler to time the turns, since only that handler knows when its wait
   * for I/O ended.
   */
  private static final class TimedHandler implements IoHandler, IoHandlerContext {
    private final IoHandler handler;
    private final LoopStalls stalls;
    private @Nullable IoHandlerContext loop;
    private long socketsNs;
    private long socketsEndNs;

    TimedHandler(IoHandler handler, LoopStalls stalls) {
      this.handler = handler;
      this.stalls = stalls;
    }

    @Override
    public int run(IoHandlerContext context) {
      if (loop != null) {
        stalls.onTurn(socketsNs + System.nanoTime() - socketsEndNs);
      }
      loop = context;
      socketsNs = 0;
      int handled = handler.run(this);
      socketsEndNs = System.nanoTime();
      return handled;
    }

    @Override
    public boolean shouldReportActiveIoTime() {
      return true;
    }

    @Override
    public void reportActiveIoTime(long activeNs) {
      socketsNs = activeNs;
    }

    @Override
    public boolean canBlock() {
      return loop().canBlock();
    }

    @Override
    public long delayNanos(long nowNs) {
      return loop().delayNanos(nowNs);
    }

    @Override
    public long deadlineNanos() {
      return loop().deadlineNanos();
    }

    private IoHandlerContext loop() {
      return requireNonNull(loop);
    }

    @Override
    public void initialize() {
      handler.initialize();
    }

    @Override
    public void prepareToDestroy() {
      handler.prepareToDestroy();
    }

    @Override
    public void destroy() {
      handler.destroy();
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
      return handler.register(handle);
    }

    @Override
    public void wakeup() {
      handler.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> type) {
      return handler.isCompatible(type);
    }
  }
}
