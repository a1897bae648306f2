package dev.tidemark.repair.scrub;

/**
 * A request to scan the first part of an offset range of a broker's replica.
 *
 * @param endOffset exclusive; capped at the replica's log end offset
 * @param withBatches whether to return the valid batches too
 * @param isCommittedOnly whether {@code endOffset} is also capped at the high watermark
 */
public record CheckQuery(
    String topic,
    int partition,
    long startOffset,
    long endOffset,
    boolean withBatches,
    boolean isCommittedOnly) {
  public CheckQuery(
      String topic, int partition, long startOffset, long endOffset, boolean withBatches) {
    this(topic, partition, startOffset, endOffset, withBatches, false);
  }
}
