package dev.tidemark.server.net;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the total memory of responses that peers have not read. Above the limit, it closes the
 * connection that has gone longest without progress. Each connection also limits itself, by pausing
 * reads. File slices use no memory and are not counted. Used on the shard only.
 */
final class PendingResponses {
  /** The limit when direct memory is plentiful. */
  static final long DEFAULT_MAX_BYTES = 48L << 20;

  private final long maxBytes;
  private final Map<NettyConnection, Long> unsent = new LinkedHashMap<>(); // longest idle first
  private long totalBytes;

  PendingResponses(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  long bytes() {
    return totalBytes;
  }

  /** Records how many bytes of this connection's responses are in memory. */
  void update(NettyConnection connection, long bytes) {
    if (bytes == 0) { // everything was sent, or only file slices remain
      remove(connection);
      return;
    }
    Long before = unsent.put(connection, bytes);
    totalBytes += bytes - (before == null ? 0 : before);
    while (totalBytes > maxBytes && unsent.size() > 1) {
      closeUnlessProgressed(unsent.keySet().iterator().next());
    }
  }

  /**
   * Closes the connection unless its peer has read some bytes since the last update. This has to be
   * checked here, because the writer does not report partial progress.
   */
  private void closeUnlessProgressed(NettyConnection slowest) {
    long known = unsent.getOrDefault(slowest, 0L);
    long waiting = slowest.unsentBytesInMemory();
    remove(slowest);
    if (waiting < known) {
      update(slowest, waiting);
    } else {
      slowest.closeForNotReading();
    }
  }

  /** Called when the peer has read some bytes. */
  void onProgress(NettyConnection connection) {
    Long bytes = unsent.remove(connection);
    if (bytes != null) {
      unsent.put(connection, bytes);
    }
  }

  void remove(NettyConnection connection) {
    Long bytes = unsent.remove(connection);
    if (bytes != null) {
      totalBytes -= bytes;
    }
  }
}
