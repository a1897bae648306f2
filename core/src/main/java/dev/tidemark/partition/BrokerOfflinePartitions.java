package dev.tidemark.partition;

import dev.tidemark.shard.ShardCalls;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The offline partitions of all data shards. Only {@link #offlineReason} may leave shard 0. */
public final class BrokerOfflinePartitions implements OfflinePartitions {
  private final List<Partitions> byShard;
  private final ShardCalls<Partitions> shards;

  public BrokerOfflinePartitions(List<Partitions> byShard, ShardCalls<?> shards) {
    this.byShard = byShard;
    this.shards = shards.with(byShard::get);
  }

  @Override
  public @Nullable String offlineReason(String topic, int partition) {
    return byShard
        .get(shards.placement().ownerOf(topic, partition))
        .offlineReason(topic, partition);
  }

  @Override
  public void afterCreation(Runnable action) {
    shards.<Boolean>gather(
        (partitions, done) -> partitions.afterCreation(() -> done.accept(true)),
        all -> action.run(),
        ShardCalls::rethrow);
  }
}
