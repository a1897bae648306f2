package dev.tidemark.fuzz.generated;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;

/**
 * Bounds the work for a request by what its thread allocates and by its CPU time. Neither depends
 * on the machine's load, and the margins are wide: they catch a wrong order of growth.
 */
final class WorkMeter {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static final long BASE_BYTES = 64 << 20;
  private static final long BYTES_PER_BYTE = 150;
  private static final long BYTES_PER_PARTITION = 300_000;
  private static final long BASE_MS = 2_000;
  private static final long MS_PER_MIB = 2_000;
  private static final long MS_PER_PARTITION = 5;

  /** An entry of a few bytes may get an exception and a message, but their number is limited. */
  private static final long BYTES_PER_SHORT_ENTRY = 3_000;

  private static final long MAX_BYTES_FOR_ENTRIES = 256 << 20;

  private final long startBytes = THREADS.getCurrentThreadAllocatedBytes();
  private final long startMs = cpuMs(Thread.currentThread());

  static long cpuMs(Thread thread) {
    return THREADS.getThreadCpuTime(thread.threadId()) / 1_000_000;
  }

  /** {@code partitions} of the node may all be created, described or deleted. */
  void check(long requestBytes, int partitions) {
    long bytes = THREADS.getCurrentThreadAllocatedBytes() - startBytes;
    long ms = cpuMs(Thread.currentThread()) - startMs;
    long forSize =
        BYTES_PER_BYTE * requestBytes
            + Math.min(BYTES_PER_SHORT_ENTRY * requestBytes, MAX_BYTES_FOR_ENTRIES);
    if (bytes > BASE_BYTES + forSize + BYTES_PER_PARTITION * partitions
        || ms > BASE_MS + ((MS_PER_MIB * requestBytes) >> 20) + MS_PER_PARTITION * partitions) {
      throw new Finding(
          "the work is out of proportion",
          "%d ms and %d MiB for %d bytes".formatted(ms, bytes >> 20, requestBytes));
    }
  }

  static long liveHeapBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
