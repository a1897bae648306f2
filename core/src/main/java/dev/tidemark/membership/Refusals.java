package dev.tidemark.membership;

import dev.tidemark.log.common.LogId;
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
  private final Set<Integer> confirmedShards = ConcurrentHashMap.newKeySet();
  private volatile boolean refusesAll;

  Refusals(BooleanSupplier holdsLease) {
    this.holdsLease = holdsLease;
  }

  /** Whether the broker refuses a partition of which its metadata names it the leader. */
  public boolean isRefused(String topic, int partition) {
    return (refusesAll || (!unproven.isEmpty() && unproven.contains(keyOf(topic, partition))))
        && !holdsLease.getAsBoolean();
  }

  /** Whether replica rounds still confirm one of this broker's leaders. */
  public boolean servesAny() {
    return !refusesAll && !confirmedShards.isEmpty();
  }

  /** A request has waited in vain for a strict lease. This lasts until the lease is granted. */
  public void refuseAll() {
    refusesAll = true;
  }

  void setRefused(LogId id, boolean isRefused) {
    if (isRefused) {
      unproven.add(keyOf(id.topic(), id.partition()));
    } else if (!unproven.isEmpty()) {
      unproven.remove(keyOf(id.topic(), id.partition()));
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
    unproven.clear();
  }

  private static TopicPartition keyOf(String topic, int partition) {
    return new TopicPartition(topic, partition);
  }
}
