package dev.tidemark.partition.request;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.ClientLog;
import java.util.Optional;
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
    HistoryWait.start(
        timers,
        partitions.tiers().bucket().trouble() == null ? EPOCH_TIMEOUT_MS : 0,
        wait -> {
          int epoch = partitions.clientLog(replica).epochForOffset(offset);
          wait.complete(() -> done.accept(new TimestampedOffset(-1, offset, epoch)));
        },
        () -> done.accept(new TimestampedOffset(-1, offset, -1)));
  }

  private void search(
      PartitionReplica replica,
      long timestampMs,
      TimestampedOffset local,
      Consumer<@Nullable TimestampedOffset> done) {
    HistoryWait.start(
        timers,
        HistoryWait.TIMEOUT_MS,
        wait -> {
          ClientLog log = partitions.clientLog(replica);
          if (replica.isStopped()) {
            wait.giveUp();
          } else if (!log.hasHistory()) {
            wait.complete(() -> done.accept(local));
          } else {
            Reply<Optional<TimestampedOffset>> reply =
                Reply.of(
                    found -> wait.complete(() -> done.accept(found.orElse(local))),
                    failure -> wait.giveUp());
            wait.await(log.search(timestampMs, local.offset() < 0 ? null : local, reply));
          }
        },
        () -> done.accept(null));
  }
}
