package dev.tidemark.replica;

/** Notified on the partition's shard when the high watermark moves or the role ends. */
@FunctionalInterface
public interface HighWatermarkListener {
  /** Returns true to stay registered, or false to be removed. */
  boolean onHighWatermark(PartitionReplica partition);
}
