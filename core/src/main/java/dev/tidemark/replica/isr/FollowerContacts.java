package dev.tidemark.replica.isr;

import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks when each fetcher of a follower broker last sent this shard a Fetch request, for any
 * partition. An incremental fetch session omits a partition for as long as the follower is caught
 * up on it, so any request shows that the follower is still caught up on the omitted partitions. A
 * follower has one fetcher per shard, and each is tracked separately, since one may stall while the
 * others keep fetching. Owned by the shard.
 */
public final class FollowerContacts {
  private static final long NEVER = Long.MIN_VALUE;

  /**
   * How long a follower's Fetch requests are completed early while an update from it is expected.
   * After that, the usual long poll applies again.
   */
  private static final long UPDATE_TIMEOUT_MS = 1_000;

  private final Map<Integer, Follower> followers = new HashMap<>();

  private static final class Fetcher {
    /** The partitions for which the leader expects this fetcher to report a new position. */
    private final Set<LogId> expected = new LinkedHashSet<>();

    private long deadlineMs;
    private Runnable listener = () -> {};
    private long lastFetchMs = NEVER;
  }

  private record Follower(ShardPlacement placement, List<Fetcher> fetchers) {
    Follower(ShardPlacement placement) {
      this(placement, Stream.generate(Fetcher::new).limit(placement.count()).toList());
    }

    Fetcher fetcherOf(LogId partition) {
      return fetchers.get(placement.ownerOf(partition.topic(), partition.partition()));
    }
  }

  private Follower follower(int brokerId) {
    return followers.computeIfAbsent(brokerId, id -> new Follower(ShardPlacement.SINGLE));
  }

  /**
   * The follower's fetcher that owns {@code share}. The leader learns a follower's number of shards
   * from its requests, and that number may change when the follower restarts.
   */
  private Fetcher fetcher(int brokerId, Share share) {
    Follower known = follower(brokerId);
    if (known.placement.equals(share.placement())) {
      return known.fetchers.get(share.index());
    }
    Follower changed = new Follower(share.placement());
    for (Fetcher old : known.fetchers) {
      for (LogId partition : old.expected) {
        changed.fetcherOf(partition).expected.add(partition);
        changed.fetcherOf(partition).deadlineMs = old.deadlineMs;
      }
    }
    followers.put(brokerId, changed);
    return changed.fetchers.get(share.index());
  }

  public void expectUpdate(int brokerId, LogId partition, long nowMs) {
    Fetcher fetcher = follower(brokerId).fetcherOf(partition);
    fetcher.expected.add(partition);
    fetcher.deadlineMs = nowMs + UPDATE_TIMEOUT_MS;
    fetcher.listener.run();
  }

  public void onUpdate(int brokerId, LogId partition) {
    Set<LogId> expected = follower(brokerId).fetcherOf(partition).expected;
    if (!expected.isEmpty()) {
      expected.remove(partition);
    }
  }

  /**
   * Registers a listener that runs whenever a leader starts waiting for an update from this
   * fetcher, such as its first fetch in a new epoch. It runs immediately if a leader is already
   * waiting. The listener is needed because a follower cannot send an update while its previous
   * Fetch request is parked. Replaces the fetcher's earlier listener.
   */
  public void whenUpdateExpected(int brokerId, Share share, long nowMs, Runnable listener) {
    Fetcher fetcher = fetcher(brokerId, share);
    fetcher.listener = listener;
    if (fetcher.expected.isEmpty()) {
      return;
    }
    if (nowMs < fetcher.deadlineMs) {
      listener.run();
    } else {
      fetcher.expected.clear();
    }
  }

  /** Records a Fetch request from the follower's shard that owns {@code share}. */
  public void recordFetch(int brokerId, Share share, long nowMs) {
    fetcher(brokerId, share).lastFetchMs = nowMs;
  }

  public void recordFetch(int brokerId, LogId partition, long nowMs) {
    follower(brokerId).fetcherOf(partition).lastFetchMs = nowMs;
  }

  /**
   * When the partition's fetcher last fetched, in monotonic milliseconds; {@code Long.MIN_VALUE} if
   * never.
   */
  public long lastFetchMs(int brokerId, LogId partition) {
    return follower(brokerId).fetcherOf(partition).lastFetchMs;
  }
}
