package dev.tidemark.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelConfig;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Splits a connection's byte stream into frames, with as few system calls and copies as possible.
 * It chooses the buffer that Netty reads into:
 *
 * <ul>
 *   <li>between frames, the shard's scratch buffer, so that one read can receive many small frames.
 *       Each is then copied to a buffer of its exact size;
 *   <li>within an incomplete frame, that frame's own buffer.
 * </ul>
 *
 * <p>With TLS, Netty reads into its own buffers, and decrypted bytes are copied to the same places.
 *
 * <p>A frame starts once all of it fits in {@link FrameMemory}. Until then, the bytes after its
 * size prefix are held, and reading pauses. A big frame's full buffer is allocated only after the
 * first {@link FrameMemory#BIG_ABOVE_BYTES} have arrived, so merely announcing a size costs little.
 */
final class FrameReader implements RecvByteBufAllocator, RecvByteBufAllocator.ExtendedHandle {
  /** The size of the shard's scratch buffer. */
  static final int SCRATCH_BYTES = 16 << 10;

  /** Yields to other connections after this many reads. */
  private static final int MAX_READS_PER_BURST = 16;

  private static final int SIZE_PREFIX_BYTES = 4;

  private final Sink sink;
  private final ByteBuf scratch;
  private final ArrayDeque<ByteBuf> backlog = new ArrayDeque<>(0);
  private FrameMemory memory;
  private int maxFrameBytes;
  private int limitedFrameBytes = Integer.MAX_VALUE;

  private @Nullable ByteBuf frame;
  private int frameBytes;
  private @Nullable ByteBuf held;
  private @Nullable ByteBuf rest;
  private int sizePrefix;
  private int sizePrefixBytes;

  private int attemptedBytes;
  private int lastBytes;
  private int reads;
  private long receivedBytes;

  FrameReader(Sink sink, FrameMemory memory, ByteBuf scratch, int maxFrameBytes) {
    this.sink = sink;
    this.memory = memory;
    this.scratch = scratch;
    this.maxFrameBytes = maxFrameBytes;
  }

  /** Receives the frames. */
  interface Sink {
    /** False to pause: no further frame is delivered, and nothing is read. */
    boolean wantsMore();

    /** Called when a frame has started but is incomplete. */
    void onUnfinished();

    /** Takes ownership of a complete frame, whose size is charged to the frame memory. */
    void onFrame(ByteBuf frame);

    /**
     * The next frame waits for memory, so reading must pause until {@link
     * FrameReader#onMemoryFree}.
     */
    void onNoMemory(int frameBytes);

    /** The peer announced an invalid frame size; nothing more can be read. */
    void onBadSize(int bytes);
  }

  /** Replaces the limits. Call only before the first {@link #onRead}. */
  void setLimits(FrameMemory memory, int maxFrameBytes) {
    this.memory = memory;
    this.maxFrameBytes = maxFrameBytes;
  }

  /** Sets an additional limit for frames that have not started. */
  void limitFrameBytes(int maxBytes) {
    limitedFrameBytes = maxBytes;
  }

  /** The size of the largest frame that is accepted now. */
  int maxFrameBytes() {
    return Math.min(maxFrameBytes, limitedFrameBytes);
  }

  /** The size of the frame that waits for memory. */
  int awaitedBytes() {
    return sizePrefix;
  }

  /** Consumes and releases a buffer from {@link #allocate} that Netty has read into. */
  void onRead(ByteBuf buffer) {
    if (isBehind()) { // epoll reads once more when the peer closes, even if reading is paused
      backlog.add(ownCopy(scratch));
      buffer.release();
    } else {
      consume(buffer);
    }
  }

  private boolean isBehind() {
    return held != null || hasBuffered();
  }

  private void consume(ByteBuf buffer) {
    try {
      ByteBuf current = frame;
      if (current == null) {
        readFrames(scratch);
      } else if (current.writerIndex() == frameBytes) {
        deliver(current);
      }
    } finally {
      buffer.release();
    }
  }

  /** Takes ownership of decrypted bytes. They are queued while the sink is paused. */
  void onDecrypted(ByteBuf bytes) {
    receivedBytes += bytes.readableBytes();
    backlog.add(bytes);
    readBacklog();
  }

  private void readBacklog() {
    while (!backlog.isEmpty() && held == null && rest == null && sink.wantsMore()) {
      ByteBuf source = backlog.element();
      ByteBuf target = nextTarget();
      target.writeBytes(source, Math.min(target.writableBytes(), source.readableBytes()));
      if (!source.isReadable()) {
        backlog.remove().release();
      }
      consume(target);
    }
  }

  /**
   * Starts the frame that waited for memory, and continues with the bytes that were read after it.
   */
  void onMemoryFree() {
    ByteBuf rest = held;
    if (rest == null) {
      throw new IllegalStateException("no frame waits for memory");
    }
    held = null;
    startFrame(rest);
    readFrames(rest);
  }

  private void readFrames(ByteBuf source) {
    while (source.isReadable()) {
      if (!sink.wantsMore()) {
        rest = ownCopy(source);
        return;
      }
      if (!readSize(source)) {
        return;
      }
      // A frame that has arrived whole never waits, even if stalled peers hold all the memory. It
      // is no larger than the scratch buffer, and is released promptly.
      if (source.readableBytes() < sizePrefix && !memory.canStart(sizePrefix)) {
        hold(source);
        return;
      }
      startFrame(source);
    }
  }

  private void hold(ByteBuf source) {
    held = ownCopy(source);
    sink.onNoMemory(sizePrefix);
  }

  /**
   * Returns a buffer that this reader may keep. The scratch buffer is shared, so its unread bytes
   * are copied to a buffer of their exact size.
   */
  @SuppressWarnings("ReferenceEquality") // identity, not content
  private ByteBuf ownCopy(ByteBuf source) {
    return source == scratch
        ? Unpooled.buffer(source.readableBytes(), source.readableBytes()).writeBytes(source)
        : source;
  }

  /** Whether bytes that were already read are waiting for the sink to resume. */
  boolean hasBuffered() {
    return rest != null || !backlog.isEmpty();
  }

  /** Continues with the buffered bytes after the sink has resumed. */
  void readBuffered() {
    ByteBuf read = rest;
    if (read != null) {
      rest = null;
      readFrames(read);
    }
    readBacklog();
  }

  /** Completes the size prefix; returns false if more bytes are needed or the size is invalid. */
  private boolean readSize(ByteBuf source) {
    if (sizePrefixBytes == 0 && source.readableBytes() >= SIZE_PREFIX_BYTES) {
      sizePrefix = source.readInt();
    } else {
      while (sizePrefixBytes < SIZE_PREFIX_BYTES) {
        if (!source.isReadable()) {
          return false;
        }
        sizePrefix = sizePrefix << 8 | source.readUnsignedByte();
        sizePrefixBytes++;
      }
      sizePrefixBytes = 0;
    }
    if (sizePrefix < 0 || sizePrefix > maxFrameBytes()) {
      source.skipBytes(source.readableBytes());
      sink.onBadSize(sizePrefix);
      return false;
    }
    return true;
  }

  private void startFrame(ByteBuf source) {
    frameBytes = sizePrefix;
    int initialBytes = Math.min(frameBytes, FrameMemory.BIG_ABOVE_BYTES);
    ByteBuf current = memory.allocator().directBuffer(initialBytes, frameBytes);
    frame = current;
    memory.acquire(frameBytes);
    current.writeBytes(source, Math.min(current.writableBytes(), source.readableBytes()));
    if (current.writerIndex() == frameBytes) {
      deliver(current);
    } else {
      sink.onUnfinished();
    }
  }

  private void deliver(ByteBuf whole) {
    frame = null;
    sink.onFrame(whole);
  }

  /** The announced size of the incomplete frame; 0 if there is none. */
  int unfinishedBytes() {
    return frame == null ? 0 : frameBytes;
  }

  long receivedBytes() {
    return receivedBytes;
  }

  /** Releases the buffered bytes and any incomplete frame. */
  void close() {
    held = null;
    rest = null;
    backlog.forEach(ByteBuf::release);
    backlog.clear();
    ByteBuf current = frame;
    if (current != null) {
      frame = null;
      current.release();
      memory.release(frameBytes);
    }
  }

  @Override
  public ExtendedHandle newHandle() {
    return this;
  }

  @Override
  public ByteBuf allocate(ByteBufAllocator unused) {
    return isBehind() ? scratch.clear().retain() : nextTarget();
  }

  private ByteBuf nextTarget() {
    ByteBuf current = frame;
    if (current == null) {
      return scratch.clear().retain();
    }
    if (!current.isWritable()) {
      current.capacity(frameBytes);
    }
    return current.retain();
  }

  @Override
  public int guess() {
    return frame == null ? SCRATCH_BYTES : frame.writableBytes();
  }

  @Override
  public void reset(ChannelConfig config) {
    reads = 0;
  }

  @Override
  public void incMessagesRead(int count) {
    reads += count;
  }

  @Override
  public void lastBytesRead(int bytes) {
    lastBytes = bytes;
    receivedBytes += Math.max(bytes, 0);
  }

  @Override
  public int lastBytesRead() {
    return lastBytes;
  }

  @Override
  public void attemptedBytesRead(int bytes) {
    attemptedBytes = bytes;
  }

  @Override
  public int attemptedBytesRead() {
    return attemptedBytes;
  }

  /** Stops after a read that did not fill its buffer, since the socket is then empty. */
  @Override
  public boolean continueReading() {
    return lastBytes == attemptedBytes && reads < MAX_READS_PER_BURST && sink.wantsMore();
  }

  @Override
  public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
    return continueReading();
  }

  @Override
  public void readComplete() {}
}
