package dev.tidemark.tier.leader;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.RemoteConfigs;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.tier.Tiers;
import java.util.function.BiConsumer;

/**
 * What the tiered leaders of one data shard share.
 *
 * @param shard in application time
 * @param onDamage has the scrubber check a log at an offset
 */
record LeaderContext(
    Shard shard,
    Tiers tiers,
    LeaderProofs proofs,
    Ownership ownership,
    UploadSlots slots,
    BrokerConfig config,
    BiConsumer<LogId, Long> onDamage) {
  long nowMs() {
    return shard.clock().monotonicMs();
  }

  int objectBytes() {
    return config.get(RemoteConfigs.OBJECT_BYTES);
  }
}
