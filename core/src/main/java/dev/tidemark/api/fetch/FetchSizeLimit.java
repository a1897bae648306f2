package dev.tidemark.api.fetch;

import dev.tidemark.protocol.request.RequestLimitException;
import java.util.function.IntSupplier;
import org.apache.kafka.common.message.FetchRequestData;

/**
 * Bounds the number of partitions in a consumer's fetch, because a shard serves a fetch in one
 * event. The bound is {@link #MAX_PARTITIONS} or the cluster's partition count, whichever is
 * larger, so that a fetch of nonexistent partitions costs little.
 */
record FetchSizeLimit(IntSupplier existingPartitions) {
  static final int MAX_PARTITIONS = 25_000;

  /** Throws {@link RequestLimitException} if the request names too many partitions. */
  void check(FetchRequestData request) {
    int named = 0;
    for (var topic : request.topics()) {
      named += Math.max(1, topic.partitions().size());
    }
    for (var topic : request.forgottenTopicsData()) {
      named += Math.max(1, topic.partitions().size());
    }
    if (!admits(named)) {
      throw new RequestLimitException(
          "the fetch names %d partitions, the limit is %d or as many as the cluster has; fetch fewer"
              .formatted(named, MAX_PARTITIONS));
    }
  }

  boolean admits(int partitions) {
    return partitions <= MAX_PARTITIONS || partitions <= existingPartitions.getAsInt();
  }
}
