package dev.tidemark.replica;

import dev.tidemark.replica.isr.FollowerFetch;
import java.io.IOException;

/** A follower's fetch without a session or a wait. */
public final class DirectFetch {
  private DirectFetch() {}

  public static ReplicaFetchResponse from(PartitionLeader leader, FollowerFetch fetch)
      throws IOException {
    leader.recordFetch(fetch);
    return leader.read(fetch);
  }
}
