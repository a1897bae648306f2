package dev.tidemark.replica;

import dev.tidemark.log.LogId;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * When each follower broker last fetched from this shard, whatever it asked for. In an incremental
 * session a follower does not name a partition whose log it has whole, however long that lasts;
 * that it still fetches shows that it still has it. Owned by the shard.
 */
public final class FollowerContacts {
  private static final long NEVER = Long.MIN_VALUE;

  /** A follower that is slower than this falls back to the usual long poll. */
  private static final long UPDATE_TIMEOUT_MS = 1_000;

  private final Map<Integer, ExpectedUpdates> expected = new HashMap<>();
  private int[] brokerIds = {};
  private long[] lastFetchMs = {};

  /** The partitions for which one follower broker is about to report a new position. */
  private static final class ExpectedUpdates {
    private final Set<LogId> partitions = new HashSet<>();
    private long deadlineMs;
    private Runnable listener = () -> {};
  }

  private ExpectedUpdates expectedOf(int brokerId) {
    return expected.computeIfAbsent(brokerId, id -> new ExpectedUpdates());
  }

  void expectUpdate(int brokerId, LogId partition, long nowMs) {
    ExpectedUpdates updates = expectedOf(brokerId);
    updates.partitions.add(partition);
    updates.deadlineMs = nowMs + UPDATE_TIMEOUT_MS;
    updates.listener.run();
  }

  void onUpdate(int brokerId, LogId partition) {
    Set<LogId> partitions = expectedOf(brokerId).partitions;
    if (!partitions.isEmpty()) {
      partitions.remove(partition);
    }
  }

  /**
   * Runs {@code listener} now and whenever a leader waits for an update from this broker, such as
   * its first fetch in a new epoch. A follower cannot send one while its previous Fetch request is
   * parked. Replaces the broker's earlier listener.
   */
  public void whenUpdateExpected(int brokerId, long nowMs, Runnable listener) {
    ExpectedUpdates updates = expectedOf(brokerId);
    updates.listener = listener;
    if (updates.partitions.isEmpty()) {
      return;
    }
    if (nowMs < updates.deadlineMs) {
      listener.run();
    } else {
      updates.partitions.clear();
    }
  }

  /** A fetch has come in. */
  public void note(int brokerId, long nowMs) {
    int index = indexOf(brokerId);
    if (index < 0) {
      index = brokerIds.length;
      brokerIds = Arrays.copyOf(brokerIds, index + 1);
      lastFetchMs = Arrays.copyOf(lastFetchMs, index + 1);
      brokerIds[index] = brokerId;
    }
    lastFetchMs[index] = nowMs;
  }

  /** Monotonic milliseconds; {@code Long.MIN_VALUE} for never. */
  long lastFetchMs(int brokerId) {
    int index = indexOf(brokerId);
    return index < 0 ? NEVER : lastFetchMs[index];
  }

  private int indexOf(int brokerId) {
    for (int i = 0; i < brokerIds.length; i++) {
      if (brokerIds[i] == brokerId) {
        return i;
      }
    }
    return -1;
  }
}
