package dev.tidemark.server.net;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.ShardBackground;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.metrics.Scrape;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.IoEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A shard that is a Netty event loop, so that the connections it owns are read, served and written
 * on its own thread.
 */
public final class NettyShard implements Shard {
  private static final int STOP_TIMEOUT_SECONDS = 15;

  private final String name;
  private final NettyIo io;
  private final ShardThreadFactory threads;
  private final IoEventLoop loop;
  private final LoopStalls stalls = new LoopStalls();
  private final Timers timers;
  private final Background background;
  private final Randomness randomness;
  private final ByteBufAllocator frames = FrameMemory.pooled();
  private final BiConsumer<String, Throwable> onFailure;
  private volatile boolean crashed;

  /**
   * Creates a shard; its thread starts with its first event.
   *
   * @param onFailure called on the shard with the shard's name and an event's exception
   */
  public NettyShard(
      String name,
      NettyIo io,
      BackgroundPool pool,
      Randomness randomness,
      BiConsumer<String, Throwable> onFailure) {
    this.name = name;
    this.io = io;
    this.threads = new ShardThreadFactory(name);
    this.loop = new ShardLoop(threads, io.handlers(), stalls);
    this.timers = new LoopTimers();
    this.background = new ShardBackground(this, pool);
    this.randomness = randomness;
    this.onFailure = onFailure;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void execute(Runnable event) {
    loop.execute(() -> run(event));
  }

  /** Like {@link #execute}, but also runs after a crash. For releasing sockets and memory. */
  void executeCleanup(Runnable event) {
    loop.execute(() -> runAnyway(event));
  }

  private void run(Runnable event) {
    if (!crashed) {
      runAnyway(event);
    }
  }

  private void runAnyway(Runnable event) {
    try {
      event.run();
    } catch (Throwable t) { // Netty would only log it; let the shard's owner decide what to do
      onFailure.accept(name, t);
    }
  }

  /** Treats an exception from a socket's callback like the failure of any other event. */
  void onFailure(Throwable failure) {
    onFailure.accept(name, failure);
  }

  /** The allocator for the frames of all this shard's connections. Used on the shard only. */
  public ByteBufAllocator frames() {
    return frames;
  }

  @Override
  public boolean isCurrent() {
    return loop.inEventLoop();
  }

  @Override
  public Clock clock() {
    return SystemClock.INSTANCE;
  }

  @Override
  public Timers timers() {
    return timers;
  }

  @Override
  public Background background() {
    return background;
  }

  @Override
  public Randomness randomness() {
    return randomness;
  }

  /** Adds the event loop's metrics. Callable from any thread, also while the shard is stalled. */
  public void visit(Scrape scrape) {
    stalls.addTo(scrape, name);
  }

  /** How long the event loop has worked. Callable on any thread. */
  public long busyNs() {
    return stalls.busyNs();
  }

  public NettyIo io() {
    return io;
  }

  public IoEventLoop loop() {
    return loop;
  }

  /** Drops all queued and future events and timers. {@link #stop} still has to end the thread. */
  public void crash() {
    crashed = true;
  }

  boolean hasCrashed() {
    return crashed;
  }

  /** Runs the events queued so far, ends the thread and waits for it. Not callable on the shard. */
  public void stop() throws InterruptedException {
    Future<?> stopped = loop.shutdownGracefully(0, 5, TimeUnit.SECONDS);
    if (!stopped.await(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      onFailure.accept(
          name, new IllegalStateException("an event has not finished; shutting down anyway"));
      return;
    }
    threads.join();
    FrameMemory.recycle(frames);
  }

  private final class LoopTimers implements Timers {
    @Override
    public Timer schedule(long delayMs, Runnable task) {
      Future<?> scheduled = loop.schedule(() -> run(task), delayMs, TimeUnit.MILLISECONDS);
      return () -> scheduled.cancel(false);
    }
  }

  /** Gives the thread its shard's name. */
  private static final class ShardThreadFactory extends DefaultThreadFactory {
    private final String name;
    private volatile @Nullable Thread last;

    ShardThreadFactory(String name) {
      super(name, false);
      this.name = name;
    }

    @Override
    protected Thread newThread(Runnable work, String unused) {
      Thread thread = super.newThread(work, name);
      last = thread;
      return thread;
    }

    /** Waits for the thread to exit, after its loop has stopped. */
    void join() throws InterruptedException {
      Thread thread = last;
      if (thread != null) {
        thread.join(TimeUnit.SECONDS.toMillis(STOP_TIMEOUT_SECONDS));
      }
    }
  }
}
