package dev.tidemark.maintenance;

import dev.tidemark.env.Clock;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.maintenance.OverdueRemoval.Obstacle;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.partition.Partitions;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * For how long retention and the cleaner have left work undone in one shard's logs. Both report
 * what they find due, so a stall shows whatever its cause. Owned by the data shard.
 */
public final class OverdueRemovals {
  /** {@code offset} is how far the removal had come. Progress restarts the time. */
  private record Due(long offset, long sinceMs, Obstacle obstacle) {}

  private final Clock clock;
  private final Partitions partitions;
  private final Map<PartitionLog, Due> retention = new LinkedHashMap<>();
  private final Map<PartitionLog, Due> compaction = new LinkedHashMap<>();

  public OverdueRemovals(Clock clock, Partitions partitions) {
    this.clock = clock;
    this.partitions = partitions;
  }

  /** A null obstacle means that nothing is due. */
  void onRetention(PartitionLog log, @Nullable Obstacle obstacle) {
    update(retention, log, log.retention().oldestOffset(), obstacle);
  }

  /** A null obstacle means that nothing is due. */
  void onCompaction(PartitionLog log, @Nullable Obstacle obstacle) {
    update(compaction, log, log.compaction().cleanEndOffset(), obstacle);
  }

  private void update(
      Map<PartitionLog, Due> all, PartitionLog log, long offset, @Nullable Obstacle obstacle) {
    Due before = all.get(log);
    if (obstacle == null) {
      all.remove(log);
    } else {
      long sinceMs =
          before != null && before.offset == offset ? before.sinceMs : clock.monotonicMs();
      all.put(log, new Due(offset, sinceMs, obstacle));
    }
  }

  /** The logs that retention must visit again, even if they are idle. */
  List<PartitionLog> awaitingRetention() {
    forgetClosed();
    return List.copyOf(retention.keySet());
  }

  private void forgetClosed() {
    retention.keySet().removeIf(log -> partitions.replicaOf(log) == null);
    compaction.keySet().removeIf(log -> partitions.replicaOf(log) == null);
  }

  /** The longest overdue first. */
  public List<OverdueRemoval> all() {
    forgetClosed();
    return Stream.concat(describe(retention, false), describe(compaction, true))
        .sorted(Comparator.comparingLong(OverdueRemoval::overdueMs).reversed())
        .toList();
  }

  private Stream<OverdueRemoval> describe(Map<PartitionLog, Due> all, boolean isCompaction) {
    long nowMs = clock.monotonicMs();
    return all.entrySet().stream()
        .map(one ->
            new OverdueRemoval(
                one.getKey().id().topic(),
                one.getKey().id().partition(),
                isCompaction,
                nowMs - one.getValue().sinceMs,
                one.getValue().obstacle.name()));
  }

  public void visit(MetricVisitor visitor) {
    long longestMs = all().stream().mapToLong(OverdueRemoval::overdueMs).findFirst().orElse(0);
    visitor.gauge("tidemark_removal_overdue_seconds", List.of(), longestMs / 1000, Math::max);
  }
}
