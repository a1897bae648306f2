package dev.tidemark.virtual;

import dev.tidemark.env.InboundFrame;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A received frame. At a server its memory is overwritten on release, as a pool would reuse it. */
@SuppressWarnings("ByteBufferBackingArray") // FrameBytes allocates each buffer with its own array
final class VirtualFrame implements InboundFrame {
  private static final byte POISON = (byte) 0xDB;

  private final ByteBuffer buffer;
  private final Departure departure;
  private final SimShard shard;
  private final @Nullable HeldFrames held;
  private boolean isReleased;

  /** {@code held} is null at a client. */
  VirtualFrame(ByteBuffer bytes, Departure departure, SimShard shard, @Nullable HeldFrames held) {
    this.buffer =
        held == null
            ? bytes
            : ByteBuffer.wrap(bytes.array().clone())
                .limit(bytes.limit())
                .position(bytes.position());
    this.departure = departure;
    this.shard = shard;
    this.held = held;
  }

  Departure departure() {
    return departure;
  }

  /** Called after the listener's {@code onFrame} has returned. */
  void afterDelivery(String connection) {
    if (held != null && !isReleased) {
      held.add(this, shard::isAlive, connection, shard.node().scheduler().nowNs());
    }
  }

  @Override
  public ByteBuffer buffer() {
    if (isReleased) {
      throw new AssertionError("A frame is used after its release");
    }
    return buffer;
  }

  @Override
  public void release() {
    if (isReleased) {
      throw new AssertionError("A frame is released twice");
    }
    isReleased = true;
    if (held != null) {
      Arrays.fill(buffer.array(), POISON);
      held.remove(this);
    }
  }
}
