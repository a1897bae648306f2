package dev.tidemark.partition;

import java.util.List;

/**
 * A consumer's read of several partitions, in the order in which they share {@code maxBytes}.
 *
 * @param minBytes the read waits for this many bytes, for at most {@code maxWaitMs}
 * @param maxBytes only the first batch may exceed it
 * @param partial whether it is one shard's part of a fetch
 */
public record ConsumerFetch(
    FetchReader reader,
    List<PartitionFetch> partitions,
    int minBytes,
    int maxBytes,
    int maxWaitMs,
    boolean partial) {

  public ConsumerFetch(
      FetchReader reader,
      List<PartitionFetch> partitions,
      int minBytes,
      int maxBytes,
      int maxWaitMs) {
    this(reader, partitions, minBytes, maxBytes, maxWaitMs, false);
  }

  ConsumerFetch part(List<PartitionFetch> some, int itsMinBytes, int itsMaxWaitMs) {
    return new ConsumerFetch(reader, some, itsMinBytes, maxBytes, itsMaxWaitMs, true);
  }
}
