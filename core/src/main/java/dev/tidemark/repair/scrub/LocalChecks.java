package dev.tidemark.repair.scrub;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Scrubbing;
import dev.tidemark.log.check.BatchSource;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.PartitionReplica;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Scans this broker's replicas in the background. Owned by the data shard. */
final class LocalChecks {
  static final String QUEUE = Scrubbing.QUEUE;

  private static final Logger LOG = LoggerFactory.getLogger(LocalChecks.class);

  /** Bounds the retries of a scan whose segment is replaced while it runs. */
  private static final int MAX_ATTEMPTS = 8;

  private final Partitions partitions;
  private final HostedLogs logs;

  /** A scan that was current when it completed, and the queues of its log directory. */
  record Scanned(PartitionLog log, RangeScan scan, RangeCheck check, Background background) {}

  LocalChecks(Partitions partitions, HostedLogs logs) {
    this.partitions = partitions;
    this.logs = logs;
  }

  /**
   * Calls back, possibly immediately, with the result, or null if the replica cannot be scanned
   * now.
   */
  void check(CheckQuery query, Consumer<@Nullable Scanned> callback) {
    check(query, 1, callback);
  }

  private void check(CheckQuery query, int attempt, Consumer<@Nullable Scanned> callback) {
    PartitionReplica replica = partitions.role(query.topic(), query.partition());
    Background background = replica == null ? null : backgroundOf(replica.log());
    if (replica == null || background == null || attempt > MAX_ATTEMPTS) {
      callback.accept(null);
      return;
    }
    PartitionLog log = replica.log();
    long highWatermark = replica.highWatermark();
    long endOffset =
        query.isCommittedOnly() ? Math.min(query.endOffset(), highWatermark) : query.endOffset();
    RangeScan scan = log.scrubbing().plan(query.startOffset(), endOffset, highWatermark);
    // Under a reverted policy, only the mark tells compaction from lost records.
    boolean wasCompacted =
        !log.config().compact()
            && log.manifest().loaded().compaction().mark().compactedBelow() > query.startOffset();
    BatchSource source = query.withBatches() || wasCompacted ? log.scrubbing().source() : null;
    background.run(
        QUEUE,
        () -> source == null ? scan.run(false) : scan.run(query.withBatches()).withSource(source),
        Reply.<RangeCheck>of(
                check -> callback.accept(new Scanned(log, scan, check, background)),
                failure -> {
                  LOG.warn("Could not check {}: {}", log.id(), failure.toString());
                  callback.accept(null);
                })
            .via(report -> {
              if (isHosted(log) && log.scrubbing().isCurrent(scan)) {
                report.run();
                log.scrubbing().repairIndex(scan);
              } else {
                check(query, attempt + 1, callback);
              }
            }));
  }

  /** Whether the log is still the partition's current log, and the shard's logs are open. */
  boolean isHosted(PartitionLog log) {
    return logs.isOpen() && partitions.replicaOf(log) != null;
  }

  private @Nullable Background backgroundOf(PartitionLog log) {
    if (!logs.isOpen() || !log.status().isScannable()) {
      return null;
    }
    return logs.onlineLogDirs().stream()
        .filter(logDir -> logDir.holds(log.id()))
        .findFirst()
        .map(logDir -> logs.failedIn(logDir).work())
        .orElse(null);
  }
}
