package org.apache.kafka.coordinator.common.runtime;

import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The buffer in which a coordinator builds one partition's batches. Kafka keeps 512 KiB for each
 * partition, which with the default 100 partitions is most of a small heap. A batch that needs more
 * than it gets here grows by itself. This class is in Kafka's package because the field that it
 * replaces is package-private.
 */
@NullMarked
public final class SmallBatchBuffers extends BufferSupplier {
  private static final int FIRST_BYTES = 4 << 10;
  private static final int MAX_KEPT_BYTES = 16 << 10;

  private @Nullable ByteBuffer kept;

  private SmallBatchBuffers() {}

  /** Call while the partition is loading, when no batch is open. */
  public static void install(CoordinatorRuntime<?, ?> runtime, TopicPartition partition) {
    runtime.contextOrThrow(partition).bufferSupplier = new SmallBatchBuffers();
  }

  @Override
  public ByteBuffer get(int capacity) {
    ByteBuffer buffer = kept == null ? ByteBuffer.allocate(FIRST_BYTES) : kept.clear();
    kept = null;
    return buffer;
  }

  @Override
  public void release(ByteBuffer buffer) {
    kept = buffer.capacity() <= MAX_KEPT_BYTES ? buffer : null;
  }

  @Override
  public void close() {
    kept = null;
  }
}
