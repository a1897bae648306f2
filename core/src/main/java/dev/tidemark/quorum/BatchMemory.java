package dev.tidemark.quorum;

import java.nio.ByteBuffer;
import org.apache.kafka.common.memory.MemoryPool;
import org.jspecify.annotations.Nullable;

/**
 * The memory pool for Raft's batches. Raft asks for buffers of the maximum batch size, 8 MiB, but
 * can grow a smaller buffer when it needs to. So this pool returns small buffers, and reuses the
 * last one released. Owned by the control shard.
 */
final class BatchMemory implements MemoryPool {
  private static final int BYTES = 16 << 10;

  private @Nullable ByteBuffer spare;

  @Override
  public ByteBuffer tryAllocate(int bytes) {
    ByteBuffer buffer = spare;
    spare = null;
    return buffer == null ? ByteBuffer.allocate(BYTES) : buffer;
  }

  @Override
  public void release(ByteBuffer buffer) {
    if (buffer.capacity() == BYTES) {
      spare = buffer.clear();
    }
  }

  @Override
  public long size() {
    return Long.MAX_VALUE;
  }

  @Override
  public long availableMemory() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean isOutOfMemory() {
    return false;
  }
}
