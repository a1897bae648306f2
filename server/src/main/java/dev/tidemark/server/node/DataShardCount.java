package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;

/** How many data shards a process starts. */
final class DataShardCount {
  private static final int MAX_DEFAULT = 8;

  private DataShardCount() {}

  /**
   * Returns the configured number of data shards. The default uses half of the cores, leaving the
   * rest for the kernel's network and disk work, the background threads and the garbage collector.
   */
  static int of(BrokerConfig config, int cores) {
    if (!config.cluster().isBroker()) {
      return 1;
    }
    int configured = config.get(SupportedConfigs.TIDEMARK_DATA_SHARDS);
    return configured > 0 ? configured : Math.max(1, Math.min(MAX_DEFAULT, cores / 2));
  }
}
