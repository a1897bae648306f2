package dev.tidemark.partition;

import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.stats.TopicStats;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The partitions of one topic that this broker hosts. A new partition is pending until its log is
 * created, on first access or in a later event.
 */
public final class HostedTopic {
  private final String name;
  private final Uuid id;
  private final TopicStats stats;
  private @Nullable HostedReplica[] partitions = new @Nullable HostedReplica[0];
  private @Nullable TreeMap<Integer, AssignedLog> pending;

  HostedTopic(String name, Uuid id, TopicStats nodeStats) {
    this.name = name;
    this.id = id;
    this.stats = new TopicStats(nodeStats);
  }

  public String name() {
    return name;
  }

  Uuid id() {
    return id;
  }

  public TopicStats stats() {
    return stats;
  }

  @Nullable HostedReplica partition(int index) {
    return index >= 0 && index < partitions.length ? partitions[index] : null;
  }

  void addPending(AssignedLog log) {
    if (pending == null) {
      pending = new TreeMap<>();
    }
    pending.put(log.id().partition(), log);
  }

  /** Removes a partition from the pending ones, if it is pending. */
  void removePending(int index) {
    if (pending != null && pending.remove(index) != null && pending.isEmpty()) {
      pending = null;
    }
  }

  boolean hasPending() {
    return pending != null;
  }

  /** Creates a pending partition; null if it is not pending or cannot be created. */
  @Nullable HostedReplica create(
      int index, Function<AssignedLog, @Nullable HostedReplica> factory) {
    AssignedLog log = pending == null ? null : pending.remove(index);
    return log == null ? null : afterCreate(factory.apply(log));
  }

  /** Creates the first pending partition, if any. */
  void createNext(Function<AssignedLog, @Nullable HostedReplica> factory) {
    if (pending != null && !pending.isEmpty()) {
      HostedReplica _ = afterCreate(factory.apply(pending.pollFirstEntry().getValue()));
    }
  }

  private @Nullable HostedReplica afterCreate(@Nullable HostedReplica partition) {
    if (pending != null && pending.isEmpty()) {
      pending = null;
    }
    return partition;
  }

  void put(int index, HostedReplica partition) {
    if (index >= partitions.length) {
      partitions = Arrays.copyOf(partitions, Math.max(index + 1, partitions.length * 2));
    }
    partitions[index] = partition;
    partition.setStats(stats);
  }

  void remove(int index) {
    if (partition(index) != null) {
      partitions[index] = null;
    }
  }

  /** Visits the hosted partitions. {@code visitor} must not add or remove any. */
  void forEachHosted(Consumer<HostedReplica> visitor) {
    for (HostedReplica partition : partitions) {
      if (partition != null) {
        visitor.accept(partition);
      }
    }
  }

  /** The hosted partitions, in index order. */
  public List<HostedReplica> hosted() {
    List<HostedReplica> hosted = new ArrayList<>(partitions.length);
    forEachHosted(hosted::add);
    return hosted;
  }
}
