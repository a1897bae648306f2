package dev.tidemark.server.net;

import dev.tidemark.env.Shard;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory for received frames. Used on the shard only.
 *
 * <p>A frame is charged its announced size when it starts, and waits if it does not fit. The limit
 * is therefore exceeded by at most one frame, plus any small frames that arrived whole in one read,
 * since those never wait. A big frame (above {@link #BIG_ABOVE_BYTES}) may start whenever no other
 * big frame is in memory; otherwise a frame larger than the limit could never be received. With
 * several shards, such an oversized frame also needs the {@link OversizePermit}.
 *
 * <p>A quarter of the limit is reserved for small frames, so that peers that never finish their big
 * frames cannot lock out all other peers. {@link HeldFrames} closes stalled connections while
 * others wait for memory.
 */
final class FrameMemory {
  static final int BIG_ABOVE_BYTES = 1 << 20;

  /** One arena is enough, since only the shard's thread allocates. */
  private static final int DIRECT_ARENAS = 1;

  private static final int PAGE_BYTES = 8192;

  /** Chunks of 4 MiB, so that a Produce request at Kafka's default limit of 1 MiB fits in one. */
  private static final int MAX_ORDER = 9;

  /** The allocators of stopped shards. */
  private static final Queue<ByteBufAllocator> SPARE_ALLOCATORS = new ConcurrentLinkedQueue<>();

  private final ByteBufAllocator allocator;
  private final Shard shard;
  private final HeldFrames held;
  private final OversizePermit permit;
  private final long limitBytes;
  private final long bigLimitBytes;
  private final ArrayDeque<NettyConnection> waitingForSmall = new ArrayDeque<>();
  private final ArrayDeque<NettyConnection> waitingForBig = new ArrayDeque<>();
  private long smallBytes;
  private long bigBytes;
  private boolean wakeScheduled;

  FrameMemory(long limitBytes, Shard shard, ByteBufAllocator allocator) {
    this(limitBytes, shard, allocator, new HeldFrames(shard.clock(), shard.timers()));
  }

  FrameMemory(long limitBytes, Shard shard, ByteBufAllocator allocator, HeldFrames held) {
    this(limitBytes, shard, allocator, held, new OversizePermit());
  }

  FrameMemory(
      long limitBytes,
      Shard shard,
      ByteBufAllocator allocator,
      HeldFrames held,
      OversizePermit permit) {
    this.permit = permit;
    this.limitBytes = limitBytes;
    this.bigLimitBytes = limitBytes - limitBytes / 4;
    this.shard = shard;
    this.held = held;
    this.allocator = allocator;
  }

  /**
   * Returns a shard's allocator. All networks of the shard share it, and so reuse each other's
   * memory.
   */
  static ByteBufAllocator pooled() {
    ByteBufAllocator spare = SPARE_ALLOCATORS.poll();
    return spare != null
        ? spare
        : new PooledByteBufAllocator(true, 0, DIRECT_ARENAS, PAGE_BYTES, MAX_ORDER, 64, 32, true);
  }

  /**
   * Keeps a stopped shard's allocator for the next shard, because a pool never frees all its
   * memory.
   */
  static void recycle(ByteBufAllocator pooled) {
    SPARE_ALLOCATORS.add(pooled);
  }

  ByteBufAllocator allocator() {
    return allocator;
  }

  long usedBytes() {
    return smallBytes + bigBytes;
  }

  /** False if a frame of this size must wait, either for memory or behind earlier frames. */
  boolean canStart(int frameBytes) {
    return waitingFor(frameBytes).isEmpty() && fits(frameBytes);
  }

  private boolean fits(int frameBytes) {
    if (frameBytes <= BIG_ABOVE_BYTES) {
      return smallBytes + Math.min(bigBytes, bigLimitBytes) < limitBytes;
    }
    return (bigBytes == 0 && (frameBytes <= bigLimitBytes || permit.tryAcquire(this)))
        || (bigBytes + frameBytes <= bigLimitBytes
            && smallBytes + bigBytes + frameBytes <= limitBytes);
  }

  private ArrayDeque<NettyConnection> waitingFor(int frameBytes) {
    return frameBytes <= BIG_ABOVE_BYTES ? waitingForSmall : waitingForBig;
  }

  void acquire(int frameBytes) {
    if (frameBytes <= BIG_ABOVE_BYTES) {
      smallBytes += frameBytes;
    } else {
      bigBytes += frameBytes;
    }
  }

  void release(int frameBytes) {
    if (frameBytes <= BIG_ABOVE_BYTES) {
      smallBytes -= frameBytes;
    } else {
      bigBytes -= frameBytes;
      releasePermitIfUnused();
    }
    wakeLater();
  }

  /**
   * Queues the connection, and calls {@link NettyConnection#onMemoryFree} once its frame may start.
   */
  void await(NettyConnection connection, int frameBytes) {
    waitingFor(frameBytes).add(connection);
    held.onPressure(this::isUnderPressure);
  }

  private boolean hasWaiters() {
    return !(waitingForSmall.isEmpty() && waitingForBig.isEmpty());
  }

  private boolean isUnderPressure() {
    return hasWaiters() || permit.isWantedFrom(this);
  }

  /**
   * Called when another shard waits for the permit. Releases it if it is unused, and otherwise
   * starts checking for stalled peers, so that a stalled frame cannot keep it.
   */
  void onPermitWanted() {
    shard.execute(() -> {
      releasePermitIfUnused();
      if (isUnderPressure()) {
        held.onPressure(this::isUnderPressure);
      }
    });
  }

  /** Called when this shard is granted the permit; callable on any thread. */
  void onPermitGranted() {
    shard.execute(this::wake);
    onPermitWanted();
  }

  private void releasePermitIfUnused() {
    if (bigBytes == 0) {
      permit.release(this);
    }
  }

  HeldFrames held() {
    return held;
  }

  void remove(NettyConnection connection) {
    held.remove(connection);
    if (waitingForSmall.remove(connection) || waitingForBig.remove(connection)) {
      wakeLater();
    }
  }

  /**
   * Wakes waiting connections in a separate event, because memory is released in the middle of
   * handling another frame.
   */
  private void wakeLater() {
    if (!wakeScheduled && hasWaiters()) {
      wakeScheduled = true;
      shard.execute(this::wake);
    }
  }

  /** Wakes connections one at a time, so that each takes its memory before the next is checked. */
  private void wake() {
    wakeScheduled = false;
    while (wakeFirst(waitingForSmall) || wakeFirst(waitingForBig)) {}
  }

  private boolean wakeFirst(ArrayDeque<NettyConnection> waiting) {
    @Nullable NettyConnection first = waiting.peek();
    if (first == null || !fits(first.reader().awaitedBytes())) {
      return false;
    }
    waiting.remove();
    first.onMemoryFree();
    return true;
  }
}
