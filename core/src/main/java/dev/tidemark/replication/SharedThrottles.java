package dev.tidemark.replication;

import dev.tidemark.replica.fetch.QuotaWindow;
import dev.tidemark.replica.fetch.ReplicationThrottle;

/** A broker's two replication throttles, from which each data shard derives its own. */
public record SharedThrottles(
    ReplicationThrottle leaderThrottle, ReplicationThrottle followerThrottle) {
  public SharedThrottles(QuotaWindow window) {
    this(new ReplicationThrottle(window), new ReplicationThrottle(window));
  }
}
