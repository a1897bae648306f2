package dev.tidemark.replica.stats;

import org.jspecify.annotations.Nullable;

/**
 * Read and write counters for one topic, or for all topics. A topic's counts are also added to the
 * node's. Owned by one shard.
 */
public final class TopicStats {
  private final @Nullable TopicStats parent;
  private ReplicaEvents events = ReplicaEvents.NONE;
  private long messagesIn;
  private long bytesIn;
  private long bytesOut;
  private long produceRequests;
  private long fetchRequests;
  private long failedProduceRequests;
  private long failedFetchRequests;
  private long truncationsBelowHighWatermark;

  /**
   * Creates counters that start at zero.
   *
   * @param parent the node's stats; null if these are the node's
   */
  public TopicStats(@Nullable TopicStats parent) {
    this.parent = parent;
  }

  /** Sets the receiver of the events of all replicas. Applies only to the node's stats. */
  public void reportTo(ReplicaEvents receiver) {
    events = receiver;
  }

  public ReplicaEvents events() {
    return parent == null ? events : parent.events();
  }

  public void countAppend(long messages, long bytes) {
    messagesIn += messages;
    bytesIn += bytes;
    if (parent != null) {
      parent.countAppend(messages, bytes);
    }
  }

  /** Counts one partition of a Produce request. */
  public void countProduce(boolean ok) {
    produceRequests++;
    failedProduceRequests += ok ? 0 : 1;
    if (parent != null) {
      parent.countProduce(ok);
    }
  }

  /** Counts one partition of a Fetch request, which returned {@code bytes} of records. */
  public void countFetch(boolean ok, long bytes) {
    fetchRequests++;
    failedFetchRequests += ok ? 0 : 1;
    bytesOut += bytes;
    if (parent != null) {
      parent.countFetch(ok, bytes);
    }
  }

  /** Records written, by clients and by the coordinators on this node. */
  public long messagesIn() {
    return messagesIn;
  }

  public long bytesIn() {
    return bytesIn;
  }

  public long bytesOut() {
    return bytesOut;
  }

  /** Produce requests, counted once per partition. */
  public long produceRequests() {
    return produceRequests;
  }

  /** Fetch requests, counted once per partition that was read for a response. */
  public long fetchRequests() {
    return fetchRequests;
  }

  public long failedProduceRequests() {
    return failedProduceRequests;
  }

  public long failedFetchRequests() {
    return failedFetchRequests;
  }

  public void countTruncationBelowHighWatermark() {
    truncationsBelowHighWatermark++;
    if (parent != null) {
      parent.countTruncationBelowHighWatermark();
    }
  }

  /** How often a follower on this broker had to truncate committed records. */
  public long truncationsBelowHighWatermark() {
    return truncationsBelowHighWatermark;
  }
}
