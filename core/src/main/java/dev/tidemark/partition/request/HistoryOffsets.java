package dev.tidemark.partition.request;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.ClientLog;
import java.util.function.Consumer;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** Completes a ListOffsets result from the local log with what only the bucket has. */
final class HistoryOffsets {
  /** The earliest offset is known without the bucket, so its epoch is worth little delay. */
  private static final long EPOCH_TIMEOUT_MS = 500;

  private final Partitions partitions;
  private final Timers timers;

  HistoryOffsets(Partitions partitions, Timers timers) {
    this.partitions = partitions;
    this.timers = timers;
  }

  /** {@code done} gets null if the bucket is unavailable, or the role has ended. */
  void complete(
      PartitionReplica replica,
      long timestampMs,
      TimestampedOffset local,
      Consumer<@Nullable TimestampedOffset> done) {
    ClientLog log = partitions.clientLog(replica);
    TierMark mark = log.mark();
    long start = log.startOffset();
    if (timestampMs == ListOffsetsRequest.EARLIEST_TIMESTAMP) {
      withEpoch(replica, start, done);
    } else if (timestampMs == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
      withEpoch(replica, Math.max(start, local.offset()), done);
    } else if (timestampMs == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP && !mark.isEmpty()) {
      done.accept(new TimestampedOffset(-1, mark.endOffset() - 1, mark.lastEpoch()));
    } else if (timestampMs == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
      withEpoch(replica, Math.max(start, mark.endOffset()), done);
    } else if (timestampMs >= 0 || timestampMs == ListOffsetsRequest.MAX_TIMESTAMP) {
      search(replica, timestampMs, local, done);
    } else {
      done.accept(local);
    }
  }

  private void withEpoch(
      PartitionReplica replica, long offset, Consumer<@Nullable TimestampedOffset> done) {
    new HistoryWait<>(
            timers,
            partitions,
            () -> partitions.clientLog(replica).epochForOffset(offset),
            epoch -> done.accept(new TimestampedOffset(-1, offset, epoch)),
            () -> done.accept(new TimestampedOffset(-1, offset, -1)))
        .start(partitions.tiers().bucket().trouble() == null ? EPOCH_TIMEOUT_MS : 0);
  }

  private void search(
      PartitionReplica replica,
      long timestampMs,
      TimestampedOffset local,
      Consumer<@Nullable TimestampedOffset> done) {
    new HistoryWait<>(
            timers,
            partitions,
            () -> {
              ClientLog log = partitions.clientLog(replica);
              return replica.isStopped() || !log.hasHistory()
                  ? local
                  : log.search(timestampMs, local.offset() < 0 ? null : local).orElse(local);
            },
            found -> done.accept(replica.isStopped() ? null : found),
            () -> done.accept(null))
        .start(HistoryWait.MAX_WAIT_MS);
  }
}
