package dev.tidemark.group;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.common.runtime.Deserializer.UnknownRecordTypeException;
import org.apache.kafka.image.TopicsImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays a partition of a coordinator's topic into it. The shard reads it in chunks, and each is
 * replayed on a {@link Detour}, because a single batch may hold a whole large group.
 */
final class OffsetsLoader implements CoordinatorLoader<CoordinatorRecord> {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetsLoader.class);

  /** Bytes read per event, unless a batch is larger. */
  private static final int STEP_BYTES = 256 * 1024;

  /** The polling interval for a partition that is not open yet. */
  private static final long WAIT_MS = 10;

  /** The load fails after this many polls, which take ten minutes. */
  private static final int MAX_WAITS = 60_000;

  /** The longest polling interval for the high watermark, which stands still below min ISR. */
  private static final long MAX_COMMIT_POLL_MS = 250;

  /** The owner of the partitions being loaded. */
  interface Listener {
    /** Identifies the current leadership of a partition; null if this broker does not lead it. */
    @Nullable OffsetsLeadership leadership(int partition);

    /**
     * Called when a partition has loaded. Operations that this method schedules run before any
     * request reaches the partition.
     */
    void onLoaded(TopicPartition partition, long endOffset, StaleOffsets stale);

    void onFailed(int partition);
  }

  private final OffsetsPartitions partitions;
  private final Shard shard;
  private final ShardEvents events;
  private final Deserializer<CoordinatorRecord> deserializer;
  private final LoadProgress progress;
  private final MetadataView view;
  private final Listener listener;
  private boolean closed;

  OffsetsLoader(
      OffsetsPartitions partitions,
      Shard shard,
      ShardEvents events,
      Deserializer<CoordinatorRecord> deserializer,
      MetadataView view,
      Listener listener,
      String topic) {
    this.view = view;
    this.listener = listener;
    this.partitions = partitions;
    this.shard = shard;
    this.events = events;
    this.deserializer = deserializer;
    this.progress = new LoadProgress(shard.clock(), topic);
  }

  @Override
  public CompletableFuture<LoadSummary> load(
      TopicPartition partition, CoordinatorPlayback<CoordinatorRecord> playback) {
    Load load = new Load(partition, playback);
    progress.onStarted();
    // The loads of one election may start in several turns, and should still get one summary.
    Detour.whenComplete(
        shard,
        load.future,
        (done, failure) -> events.afterQueued(partition, () -> progress.onEnded(load.records)));
    shard.execute(load::step);
    if (load.leadership != null) {
      load.leadership.onLoadStarted();
    }
    return load.future;
  }

  @Override
  public void close() {
    closed = true;
  }

  /** The load of one partition. Its steps on the shard and its detours take turns. */
  private final class Load {
    private final CompletableFuture<LoadSummary> future = new CompletableFuture<>();
    private final TopicPartition partition;
    private final CoordinatorPlayback<CoordinatorRecord> playback;
    private final @Nullable OffsetsLeadership leadership;
    private final StaleOffsets stale = new StaleOffsets();
    private final long startedMs = shard.clock().wallMs();
    private long offset = -1; // -1 until the load starts
    private long writtenOffset;
    private long committedOffset = -1;
    private long records;
    private long bytes;
    private int waits;
    private long commitPollMs = WAIT_MS;

    Load(TopicPartition partition, CoordinatorPlayback<CoordinatorRecord> playback) {
      this.partition = partition;
      this.playback = playback;
      this.leadership = listener.leadership(partition.partition());
    }

    void step() {
      if (closed) {
        replayNext();
      } else {
        long start = Math.max(offset, partitions.logStartOffset(partition));
        partitions.prefetch(partition, start, STEP_BYTES, this::replayNext);
      }
    }

    private void replayNext() {
      if (endIfResigned()) {
        return;
      }
      Failures.tryRun(this::stepOrThrow, this::fail);
    }

    /** Leaves the future incomplete: the runtime would mistake its result for a later load's. */
    private boolean endIfResigned() {
      if (leadership != null && leadership.equals(listener.leadership(partition.partition()))) {
        return false;
      }
      progress.onEnded(records);
      return true;
    }

    private void fail(Throwable cause) {
      future.completeExceptionally(cause);
      listener.onFailed(partition.partition());
    }

    private void stepOrThrow() throws IOException {
      if (closed) {
        throw new NotLeaderOrFollowerException("The group coordinator is stopped");
      }
      long end = partitions.logEndOffset(partition);
      if (end < 0) {
        waitForPartition();
        return;
      }
      if (offset < 0) {
        offset = partitions.logStartOffset(partition);
      }
      if (offset >= end) {
        finish();
        return;
      }
      ByteBuffer batches = partitions.read(partition, offset, STEP_BYTES);
      if (batches == null || !batches.hasRemaining()) {
        waitForPartition();
        return;
      }
      bytes += batches.remaining();
      long highWatermark = partitions.highWatermark(partition);
      TopicsImage topics = view.image().topics();
      events.onDetour(
          partition,
          () ->
              MemoryRecords.readableRecords(batches)
                  .batches()
                  .forEach(batch -> replay(batch, highWatermark, topics)),
          this::onReplayed);
    }

    private void onReplayed(@Nullable Throwable failure) {
      if (failure == null) {
        shard.execute(this::step);
      } else if (!endIfResigned()) {
        fail(failure);
      }
    }

    private void waitForPartition() {
      waits++;
      if (waits > MAX_WAITS) {
        throw new NotLeaderOrFollowerException(partition + " did not open on this broker");
      }
      shard.timers().schedule(WAIT_MS, this::step);
    }

    private void replay(MutableRecordBatch batch, long highWatermark, TopicsImage topics) {
      if (batch.nextOffset() <= offset) {
        return; // a read starts with the whole batch that contains its offset
      }
      batch.ensureValid();
      if (batch.isControlBatch()) {
        replayMarker(batch);
      } else {
        for (Record record : batch) {
          if (record.offset() >= offset) {
            replay(batch, record, topics);
          }
        }
      }
      offset = batch.nextOffset();
      if (offset >= highWatermark) {
        writtenOffset = offset;
        playback.updateLastWrittenOffset(offset);
      }
      if (highWatermark > committedOffset && offset >= highWatermark) {
        committedOffset = highWatermark;
        playback.updateLastCommittedOffset(highWatermark);
      }
    }

    private void replay(MutableRecordBatch batch, Record record, TopicsImage topics) {
      records++;
      ByteBuffer key = record.key();
      if (key == null) {
        LOG.warn("{}: the record at offset {} has no key; skipped", partition, record.offset());
        return;
      }
      try {
        playback.replay(
            record.offset(),
            batch.producerId(),
            batch.producerEpoch(),
            stale.filter(deserializer.deserialize(key, record.value()), topics));
      } catch (UnknownRecordTypeException e) {
        LOG.warn(
            "{}: the record at offset {} is of an unknown type {}, perhaps of a newer version;"
                + " skipped",
            partition,
            record.offset(),
            e.unknownType());
      }
    }

    private void replayMarker(MutableRecordBatch batch) {
      for (Record record : batch) {
        records++;
        ControlRecordType type = ControlRecordType.parse(record.key());
        if (type == ControlRecordType.COMMIT || type == ControlRecordType.ABORT) {
          playback.replayEndTransactionMarker(
              batch.producerId(),
              batch.producerEpoch(),
              type == ControlRecordType.COMMIT
                  ? TransactionResult.COMMIT
                  : TransactionResult.ABORT);
        }
      }
    }

    /** Waits until all is committed, since reads could miss an earlier leader's last commits. */
    private void finish() {
      if (partitions.highWatermark(partition) < offset) {
        shard.timers().schedule(commitPollMs, this::step);
        commitPollMs = Math.min(commitPollMs + 1, MAX_COMMIT_POLL_MS);
        return;
      }
      future.complete(new LoadSummary(startedMs, shard.clock().wallMs(), 0, records, bytes));
      listener.onLoaded(partition, writtenOffset, stale);
    }
  }
}
