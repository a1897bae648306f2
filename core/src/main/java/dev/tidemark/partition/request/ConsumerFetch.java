package dev.tidemark.partition.request;

import java.util.List;

/**
 * A consumer's read of several partitions, listed in the order in which they use up {@code
 * maxBytes}.
 *
 * @param minBytes the read waits for this many bytes, for at most {@code maxWaitMs}
 * @param maxBytes only the first batch may exceed it
 * @param mayExceed false if the response has its first batch already, so that the limits are strict
 * @param partial whether it is one shard's part of a fetch
 */
public record ConsumerFetch(
    FetchReader reader,
    List<PartitionFetch> partitions,
    int minBytes,
    int maxBytes,
    int maxWaitMs,
    boolean mayExceed,
    boolean partial) {

  public ConsumerFetch(
      FetchReader reader,
      List<PartitionFetch> partitions,
      int minBytes,
      int maxBytes,
      int maxWaitMs) {
    this(reader, partitions, minBytes, maxBytes, maxWaitMs, true, false);
  }

  ConsumerFetch part(List<PartitionFetch> subset, int partMinBytes, int partMaxWaitMs) {
    return new ConsumerFetch(
        reader, subset, partMinBytes, maxBytes, partMaxWaitMs, mayExceed, true);
  }

  /** The partitions from {@code index} on, to be read immediately within the remaining bytes. */
  ConsumerFetch rest(int index, int bytesLeft) {
    return new ConsumerFetch(
        reader, partitions.subList(index, partitions.size()), 0, bytesLeft, 0, false, partial);
  }
}
