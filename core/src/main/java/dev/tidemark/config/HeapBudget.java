package dev.tidemark.config;

/**
 * Divides the heap among the kinds of state that clients and configs can grow. An eighth remains
 * for metadata, partitions and requests.
 *
 * @param maxBytes the size of the heap
 */
public record HeapBudget(long maxBytes) {
  /** For simulations, which must not depend on the JVM that runs them. */
  public static final HeapBudget UNLIMITED = new HeapBudget(Long.MAX_VALUE);

  private static final int PRODUCER_BYTES = 256;

  public long groupBytes() {
    return maxBytes / 4;
  }

  public long transactionalIdBytes() {
    return maxBytes / 8;
  }

  /** The limit on producer states. A producer counts once for each partition that it wrote to. */
  public long maxProducers() {
    return maxBytes / 4 / PRODUCER_BYTES;
  }

  long dedupeBufferBytes() {
    return maxBytes / 4;
  }

  long cleanerIoBufferBytes() {
    return maxBytes / 64;
  }
}
