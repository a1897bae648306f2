package dev.tidemark.maintenance;

import dev.tidemark.config.HeapBudget;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.ActiveLogs;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.ProducerLimit;
import dev.tidemark.partition.CheckpointRequests;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replication.Replication;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A shard's periodic tasks: retention, producer expiration, checkpoints, ISR checks and closing
 * idle files. The tasks on logs visit only the logs that were used or whose deadline has passed, so
 * their cost does not depend on the total number of logs. Owned by the data shard; files are
 * written in the background.
 */
public final class Maintenance {

  private static final long PRODUCER_EXPIRY_INTERVAL_MS = 600_000;
  private static final long PRODUCER_COUNT_INTERVAL_MS = 1_000;
  private static final int MAX_FLUSHES_PER_ROUND = 500;
  private static final long FLUSH_ROUND_INTERVAL_MS = 1_000;

  /** A file is closed after one to two such intervals without use. */
  private static final long IDLE_INTERVAL_MS = 10_000;

  private final Shard shard;
  private final Partitions partitions;
  private final Checkpoints checkpoints;
  private final long retentionIntervalMs;
  private final Replication replication;
  private final OverdueRemovals overdue;
  private final ActiveLogs active;
  private final Visits steps;
  private Timers.@Nullable Timer nextCheckpoint; // null while one is being written
  private long visits;
  private boolean stopped;

  public Maintenance(
      Shard shard,
      Partitions partitions,
      Checkpoints checkpoints,
      long retentionIntervalMs,
      Replication replication,
      OverdueRemovals overdue) {
    this.overdue = overdue;
    this.shard = shard;
    this.steps = new Visits(shard);
    this.partitions = partitions;
    this.active = partitions.activeLogs();
    this.checkpoints = checkpoints;
    this.retentionIntervalMs = retentionIntervalMs;
    this.replication = replication;
  }

  public void start(long firstRetentionCheckMs) {
    shard.timers().schedule(firstRetentionCheckMs, this::applyRetention);
    // In a cluster, the first checkpoint is written immediately. Until then, a kill would be
    // treated as a power loss, which removes the replicas from ISR and ELR.
    scheduleCheckpoints(replication.isClustered());
    partitions.checkpointRequests().onRequest(this::checkpointEarly);
    shard.timers().schedule(PRODUCER_EXPIRY_INTERVAL_MS, this::expireProducers);
    shard.timers().schedule(IDLE_INTERVAL_MS, this::closeIdleFiles);
    if (replication.isClustered()) {
      shard.timers().schedule(replication.lagCheckIntervalMs(), this::checkIsr);
    }
  }

  /** Starts the periodic check that keeps producer state within this shard's share of the heap. */
  public void limitProducers(HeapBudget heap) {
    if (stopped || heap.equals(HeapBudget.UNLIMITED)) {
      return;
    }
    ProducerLimit limit = partitions.producerLimit();
    if (active.openCount() > 0 || limit.isNearlyFull()) { // otherwise nothing was appended recently
      List<PartitionLog> logs = new ArrayList<>();
      partitions.visitReplicas(replica -> logs.add(replica.log()));
      long maxProducers = heap.maxProducers() / partitions.share().placement().count();
      limit.update(logs, maxProducers, shard.inApplicationTime().clock());
    }
    shard.timers().schedule(PRODUCER_COUNT_INTERVAL_MS, () -> limitProducers(heap));
  }

  /** The number of partition visits so far. */
  public long visits() {
    return visits + checkpoints.visits();
  }

  public void stop() {
    stopped = true;
    steps.stop();
  }

  private void applyRetention() {
    if (stopped) {
      return;
    }
    for (PartitionLog log : overdue.awaitingRetention()) {
      active.activate(log);
    }
    forEachActive(
        new RetentionCheck(partitions, overdue)::visit,
        () -> shard.timers().schedule(retentionIntervalMs, this::applyRetention));
  }

  private void forEachActive(Consumer<PartitionReplica> action, Runnable then) {
    active.activateDue(shard.clock().wallMs());
    steps.forEach(
        active.all(),
        log -> {
          HostedReplica partition = partitions.replicaOf(log);
          PartitionReplica role = partition == null ? null : partition.role();
          visits++;
          if (role != null) {
            action.accept(role);
          }
        },
        then);
  }

  private void closeIdleFiles() {
    if (stopped) {
      return;
    }
    active.closeIdle();
    active.deactivateIdle();
    shard.timers().schedule(IDLE_INTERVAL_MS, this::closeIdleFiles);
  }

  private void checkIsr() {
    if (stopped) {
      return;
    }
    partitions.forEachLeader(PartitionLeader::checkIsr);
    shard.timers().schedule(replication.lagCheckIntervalMs(), this::checkIsr);
  }

  private void expireProducers() {
    if (stopped) {
      return;
    }
    forEachActive(
        partition -> partition.log().expireProducers(),
        () -> shard.timers().schedule(PRODUCER_EXPIRY_INTERVAL_MS, this::expireProducers));
  }

  private void checkpointEarly() {
    if (nextCheckpoint != null) {
      // Queued before the timer is canceled, so that the timer stays if this throws.
      shard.execute(this::writeCheckpoints);
      nextCheckpoint.cancel();
      nextCheckpoint = null;
    }
  }

  private void writeCheckpoints() {
    nextCheckpoint = null;
    if (stopped) {
      return;
    }
    flushDue(() -> forEachActive(this::markIfChanged, this::writeChanges));
  }

  private void markIfChanged(PartitionReplica partition) {
    HostedReplica replica = partitions.replicaOf(partition.log());
    boolean moved = replica != null && replica.takeHighWatermarkMoved();
    if (partition.log().files().takeChanged() || moved) {
      partition.log().files().saveManifest();
      partitions.markChanged(partition.log().id());
    }
  }

  private void writeChanges() {
    CheckpointRequests requests = partitions.checkpointRequests();
    int covered = requests.size();
    boolean isWriting =
        checkpoints.writeChanges(
            steps,
            succeeded -> {
              scheduleCheckpoints(requests.size() > covered);
              if (succeeded) {
                requests.complete(covered);
              }
            });
    if (!isWriting) {
      scheduleCheckpoints(false);
    }
  }

  /**
   * Starts the flushes that no append triggers, such as that of an idle partition's last rolled
   * segment. A flush keeps files open, so only a limited number start at a time.
   */
  private void flushDue(Runnable then) {
    int[] due = {0};
    forEachActive(
        partition -> {
          if (partition.log().syncs().needsFlush() && due[0]++ < MAX_FLUSHES_PER_ROUND) {
            partition.startSync();
          }
        },
        () -> {
          if (due[0] > MAX_FLUSHES_PER_ROUND) {
            shard.timers().schedule(FLUSH_ROUND_INTERVAL_MS, () -> flushDue(() -> {}));
          }
          then.run();
        });
  }

  private void scheduleCheckpoints(boolean immediately) {
    nextCheckpoint =
        shard
            .timers()
            .schedule(immediately ? 0 : replication.checkpointIntervalMs(), this::writeCheckpoints);
  }
}
