package dev.tidemark.config;

import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the heap among the kinds of state that clients and configs can grow. A sixteenth remains
 * for metadata, partitions and requests.
 *
 * @param maxBytes the size of the heap
 */
public record HeapBudget(long maxBytes) {
  /** For simulations, which must not depend on the JVM that runs them. */
  public static final HeapBudget UNLIMITED = new HeapBudget(Long.MAX_VALUE);

  private static final Logger LOG = LoggerFactory.getLogger(HeapBudget.class);
  private static final int PRODUCER_BYTES = 256;

  private static final int HEAP_BYTES_PER_OPEN_LOG = 64 << 10;
  private static final int MIN_OPEN_LOGS = 2_000;
  private static final int MIN_SHARE_BYTES = 512 << 10;

  /** Bounds the event that closes the files of idle logs. */
  private static final int MAX_OPEN_LOGS = 10_000;

  public long groupBytes() {
    return maxBytes / 4;
  }

  /** The limit on share sessions and on the state of records in flight, across all shards. */
  public long shareBytes() {
    return Math.max(MIN_SHARE_BYTES, maxBytes / 16);
  }

  public long transactionalIdBytes() {
    return maxBytes / 8;
  }

  /** The limit on producer states. A producer counts once for each partition that it wrote to. */
  public long maxProducers() {
    return maxBytes / 4 / PRODUCER_BYTES;
  }

  /** The limit on logs with open files, across all shards. Beyond it, some close their files. */
  public int maxOpenLogs() {
    long fitting = maxBytes / HEAP_BYTES_PER_OPEN_LOG;
    return (int) Math.max(MIN_OPEN_LOGS, Math.min(MAX_OPEN_LOGS, fitting));
  }

  /** Held only while a Fetch response is being appended, so it counts among the requests. */
  long fetchBufferBytes(long configured) {
    return configured < 0
        ? maxBytes / 20
        : cap(SupportedConfigs.TIDEMARK_REPLICA_FETCH_BUFFER_BYTES, configured, maxBytes / 4);
  }

  /** Held only while history is read. Beyond 256 MiB, more would not read faster. */
  public long remoteCacheBytes(long configured) {
    return configured < 0
        ? Math.min(256 << 20, maxBytes / 8)
        : cap(RemoteConfigs.CACHE_BYTES, configured, maxBytes / 4);
  }

  long dedupeBufferBytes() {
    return maxBytes / 4;
  }

  long cleanerIoBufferBytes() {
    return maxBytes / 64;
  }

  /** Warns if the value that it lowers is not the default. */
  static long cap(ConfigDefinition<? extends Number> config, long bytes, long maxBytes) {
    if (bytes > maxBytes && bytes != Objects.requireNonNull(config.defaultValue()).longValue()) {
      LOG.warn(
          "{}={} does not fit the heap and is capped at {}. Raise -Xmx in TIDEMARK_HEAP_OPTS.",
          config.name(),
          bytes,
          maxBytes);
    }
    return Math.min(bytes, maxBytes);
  }
}
