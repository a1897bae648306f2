package dev.tidemark.server.net;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import io.netty.util.internal.PlatformDependent;
import java.util.ArrayList;
import java.util.List;

/**
 * Divides the JVM's direct memory, which holds all network frames, into shares. Each share may be
 * exceeded by one oversized frame, so this class also limits the size of the largest request.
 *
 * @param maxBytes the value of {@code -XX:MaxDirectMemorySize}
 */
public record DirectMemory(long maxBytes) {
  private static final String QUEUED_KEY = SupportedConfigs.QUEUED_MAX_REQUEST_BYTES.name();

  public static DirectMemory ofProcess() {
    return new DirectMemory(PlatformDependent.maxDirectMemory());
  }

  /** The share for client requests. */
  long requestBytes(BrokerConfig config) {
    long configured = config.queuedMaxRequestBytes();
    boolean explicit = config.texts().containsKey(QUEUED_KEY);
    return explicit && configured > 0
        ? Math.min(configured, maxBytes / 2)
        : Math.min(NetworkConfig.DEFAULT_MAX_QUEUED_BYTES, maxBytes / 4);
  }

  /** The share for requests from other nodes. Those requests carry no records. */
  long nodeRequestBytes() {
    return maxBytes / 16;
  }

  /** The share for responses that this node receives. */
  long responseBytes() {
    return maxBytes / 4;
  }

  /** One shard's share for responses that peers have not read yet. */
  long unsentBytes(int shards) {
    return Math.min(PendingResponses.DEFAULT_MAX_BYTES, maxBytes / 8 / shards);
  }

  /**
   * The maximum size of a client request. A follower also needs memory for an equally large Fetch
   * response.
   */
  int largestRequestBytes(BrokerConfig config) {
    long fits = maxBytes / 4 * 3 / largeFrames(config);
    return (int) Math.min(config.socketRequestMaxBytes(), fits);
  }

  private static int largeFrames(BrokerConfig config) {
    return config.cluster().isStandalone() ? 1 : 2;
  }

  /** Returns a warning for each configured value that needs more direct memory. */
  public List<String> warnings(BrokerConfig config) {
    List<String> warnings = new ArrayList<>();
    String key = SupportedConfigs.SOCKET_REQUEST_MAX_BYTES.name();
    long configured = config.socketRequestMaxBytes();
    int largest = largestRequestBytes(config);
    if (largest < configured
        && (config.texts().containsKey(key) || largest < config.messageMaxBytes())) {
      warnings.add(warning(key, configured, largest, configured * largeFrames(config) * 4 / 3));
    }
    long queued = config.queuedMaxRequestBytes();
    if (requestBytes(config) < queued && config.texts().containsKey(QUEUED_KEY)) {
      warnings.add(
          warning(
              QUEUED_KEY, queued, requestBytes(config), 2 * Math.min(queued, Long.MAX_VALUE / 2)));
    }
    return warnings;
  }

  private String warning(String key, long configured, long effective, long neededBytes) {
    return "%s=%d cannot be served with %d MiB of direct memory; the limit is %d. Set -XX:MaxDirectMemorySize=%dm or more in TIDEMARK_HEAP_OPTS."
        .formatted(key, configured, maxBytes >> 20, effective, (neededBytes >> 20) + 1);
  }
}
