package dev.tidemark.replica;

import dev.tidemark.replica.isr.ReplicaRounds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The observers of one leader. They may be added or removed during a notification. */
final class LeaderObservers implements LeaderObserver {
  private static final LeaderObserver[] NONE = {};

  /** Copied on write, so that it can change during a notification. */
  private LeaderObserver[] all = NONE;

  void add(LeaderObserver observer) {
    all = Arrays.copyOf(all, all.length + 1);
    all[all.length - 1] = observer;
  }

  int count() {
    return all.length;
  }

  /** Does nothing if the observer is not registered. */
  void remove(LeaderObserver observer) {
    List<LeaderObserver> remaining = new ArrayList<>(Arrays.asList(all));
    if (remaining.remove(observer)) {
      all = remaining.toArray(NONE);
    }
  }

  @Override
  public void onLogEnd(PartitionLeader partition) {
    for (LeaderObserver observer : all) {
      observer.onLogEnd(partition);
    }
  }

  @Override
  public void onHighWatermark(PartitionLeader partition) {
    for (LeaderObserver observer : all) {
      observer.onHighWatermark(partition);
    }
  }

  @Override
  public void onLowWatermark(PartitionLeader partition) {
    for (LeaderObserver observer : all) {
      observer.onLowWatermark(partition);
    }
  }

  @Override
  public void onLeadershipChanged(PartitionLeader partition) {
    for (LeaderObserver observer : all) {
      observer.onLeadershipChanged(partition);
    }
  }

  @Override
  public long sourceHorizon() {
    return Arrays.stream(all).mapToLong(LeaderObserver::sourceHorizon).max().orElse(0);
  }

  @Override
  public int caughtUpEpoch() {
    return Arrays.stream(all).mapToInt(LeaderObserver::caughtUpEpoch).max().orElse(-1);
  }

  @Override
  public void onFirstFetch() {
    for (LeaderObserver observer : all) {
      observer.onFirstFetch();
    }
  }

  @Override
  public void onResponseRequested(int followerId) {
    for (LeaderObserver observer : all) {
      observer.onResponseRequested(followerId);
    }
  }

  @Override
  public long confirmedRound(int followerId, int leaderEpoch) {
    long round = ReplicaRounds.NONE;
    for (LeaderObserver observer : all) {
      round = Math.max(round, observer.confirmedRound(followerId, leaderEpoch));
    }
    return round;
  }
}
