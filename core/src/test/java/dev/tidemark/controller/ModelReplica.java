package dev.tidemark.controller;

import dev.tidemark.log.epoch.EpochStart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** A replica's log and leader state: enough to decide which records acks=all acknowledges. */
final class ModelReplica {
  private static final int NONE = -1;

  /** A record, whose only content is its number. */
  record Entry(int leaderEpoch, int number) {}

  /** A follower's state at its last fetch. */
  record Follower(int endOffset, long brokerEpoch) {}

  final List<Entry> log = new ArrayList<>();
  final Map<Integer, Follower> followers = new TreeMap<>();

  /** The committed ISR, as the leader knows it. */
  Set<Integer> isr = new TreeSet<>();

  /** The proposed ISR members, until the proposal is committed or rejected. */
  Set<Integer> proposed = new TreeSet<>();

  int partitionEpoch = NONE;
  int highWatermark;
  private int leaderEpoch = NONE;
  private int startOffset;

  /** Leads in this epoch. A new epoch clears the follower states. */
  void lead(int epoch, int newPartitionEpoch, Set<Integer> newIsr) {
    if (epoch != leaderEpoch) {
      leaderEpoch = epoch;
      startOffset = log.size();
      followers.clear();
      highWatermark = 0;
      partitionEpoch = NONE;
    }
    if (newPartitionEpoch > partitionEpoch) {
      partitionEpoch = newPartitionEpoch;
      isr = newIsr;
      proposed = new TreeSet<>();
    }
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** Whether the follower has reached the high watermark and the start of this epoch. */
  boolean mayJoin(int follower) {
    Follower known = followers.get(follower);
    return known != null && known.endOffset >= highWatermark && known.endOffset >= startOffset;
  }

  /** Advances the high watermark, unless the committed ISR is below min ISR. */
  void advance(int self, int minIsr) {
    if (isr.size() < minIsr) {
      return;
    }
    Set<Integer> maximal = new TreeSet<>(isr);
    maximal.addAll(proposed);
    int lowest = log.size();
    for (int member : maximal) {
      if (member != self) {
        Follower known = followers.get(member);
        lowest = Math.min(lowest, known == null ? 0 : known.endOffset);
      }
    }
    highWatermark = Math.max(highWatermark, lowest);
  }

  /** Truncates the records that diverge from the leader's and returns the new end offset. */
  int truncateTo(ModelReplica leader) {
    int common = 0;
    while (common < Math.min(log.size(), leader.log.size())
        && log.get(common).equals(leader.log.get(common))) {
      common++;
    }
    truncate(common);
    return common;
  }

  void truncate(int endOffset) {
    while (log.size() > endOffset) {
      log.remove(log.size() - 1);
    }
  }

  List<EpochStart> epochs() {
    return IntStream.range(0, log.size())
        .filter(i -> i == 0 || log.get(i - 1).leaderEpoch != log.get(i).leaderEpoch)
        .mapToObj(i -> new EpochStart(log.get(i).leaderEpoch, i))
        .toList();
  }
}
