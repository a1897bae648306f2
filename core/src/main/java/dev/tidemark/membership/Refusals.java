package dev.tidemark.membership;

import dev.tidemark.replica.PartitionLeader;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;

/**
 * The partitions that this broker leads by its metadata, but refuses because it cannot prove that.
 * A partition counts once its requests no longer wait for a proof. Every shard reports its own, and
 * any shard may read.
 */
public final class Refusals {
  private final BooleanSupplier holdsLease;
  private final Set<TopicPartition> unproven = ConcurrentHashMap.newKeySet();
  private final Set<TopicPartition> replaceable = ConcurrentHashMap.newKeySet();
  private final Set<Integer> confirmedShards = ConcurrentHashMap.newKeySet();
  private volatile boolean refusesAll;
  private volatile boolean isLastBroker;

  Refusals(BooleanSupplier holdsLease) {
    this.holdsLease = holdsLease;
  }

  /** Whether the broker refuses a partition of which its metadata names it the leader. */
  public boolean isRefused(String topic, int partition) {
    return (refusesAll || (!unproven.isEmpty() && unproven.contains(keyOf(topic, partition))))
        && !holdsLease.getAsBoolean();
  }

  /** Without the lease, the broker may have missed elections. */
  public boolean mayBeOutdated() {
    return !holdsLease.getAsBoolean();
  }

  /**
   * Whether the broker serves no partition, and refuses one that may have a successor. Its whole
   * metadata may then be outdated.
   */
  public boolean isCutOff() {
    return (refusesAll || (!replaceable.isEmpty() && confirmedShards.isEmpty()))
        && !holdsLease.getAsBoolean();
  }

  /** Whether a broker that is cut off has found all others {@linkplain DeadBrokers dead}. */
  public boolean isLastBroker() {
    return isLastBroker;
  }

  void setLastBroker(boolean value) {
    isLastBroker = value;
  }

  /** A request has waited in vain for a strict lease. This lasts until the lease is granted. */
  public void refuseAll() {
    refusesAll = true;
  }

  void setRefused(PartitionLeader leader, boolean isRefused) {
    if (!isRefused && unproven.isEmpty()) {
      return;
    }
    TopicPartition key = keyOf(leader.log().id().topic(), leader.log().id().partition());
    if (!isRefused) {
      unproven.remove(key);
      replaceable.remove(key);
    } else if (unproven.add(key) && !leader.isSingleReplica()) {
      replaceable.add(key);
    }
  }

  void setConfirmed(int shard, boolean hasConfirmedLeader) {
    if (hasConfirmedLeader) {
      confirmedShards.add(shard);
    } else {
      confirmedShards.remove(shard);
    }
  }

  void onLeaseGranted() {
    refusesAll = false;
    isLastBroker = false;
    unproven.clear();
    replaceable.clear();
    confirmedShards.clear();
  }

  private static TopicPartition keyOf(String topic, int partition) {
    return new TopicPartition(topic, partition);
  }
}
