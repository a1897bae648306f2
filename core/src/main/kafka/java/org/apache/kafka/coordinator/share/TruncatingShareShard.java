package org.apache.kafka.coordinator.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.log.epoch.EpochHistory;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;
import org.apache.kafka.coordinator.share.generated.ShareUpdateKey;
import org.apache.kafka.server.share.SharePartitionKey;
import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kafka's share coordinator, which also stores the {@link EpochHistory} that each state refers to.
 * When a new leader reads the state and its log has lost committed records, the state of those
 * offsets is dropped. Otherwise the records that take their place would count as finished. This
 * class is in Kafka's package because the constructor and the stored state are package-private.
 */
@NullMarked
public final class TruncatingShareShard extends ShareCoordinatorShard {
  private static final Logger LOG = LoggerFactory.getLogger(TruncatingShareShard.class);

  private final TimelineHashMap<SharePartitionKey, EpochHistory> histories;
  private final Time time;

  private TruncatingShareShard(Factory parts, SnapshotRegistry registry, TopicPartition partition) {
    super(
        parts.logContext,
        parts.config,
        parts.metrics,
        parts.metrics.newMetricsShard(registry, partition),
        registry,
        parts.time);
    this.histories = new TimelineHashMap<>(registry, 0);
    this.time = parts.time;
  }

  /** Takes the place of Kafka's builder. */
  public static final class Factory extends Builder {
    private final ShareCoordinatorConfig config;
    private final CoordinatorMetrics metrics;
    private final Time time;
    private LogContext logContext = new LogContext();
    private @Nullable SnapshotRegistry registry;
    private @Nullable TopicPartition partition;

    public Factory(ShareCoordinatorConfig config, CoordinatorMetrics metrics, Time time) {
      super(config);
      this.config = config;
      this.metrics = metrics;
      this.time = time;
    }

    @Override
    public Factory withLogContext(LogContext context) {
      logContext = context;
      return this;
    }

    @Override
    public Factory withSnapshotRegistry(SnapshotRegistry snapshots) {
      registry = snapshots;
      return this;
    }

    @Override
    public Factory withTopicPartition(TopicPartition statePartition) {
      partition = statePartition;
      return this;
    }

    @Override
    public ShareCoordinatorShard build() {
      return new TruncatingShareShard(this, requireNonNull(registry), requireNonNull(partition));
    }
  }

  @Override
  public void replay(long offset, long producerId, short producerEpoch, CoordinatorRecord record) {
    super.replay(offset, producerId, producerEpoch, record);
    EpochHistory history =
        record.value() == null ? null : EpochHistory.in(record.value().message());
    if (history != null) {
      histories.put(keyOf(record), history);
    } else if (record.key() instanceof ShareSnapshotKey) { // such as a reset or a deletion
      histories.remove(keyOf(record));
    }
  }

  @Override
  public CoordinatorResult<WriteShareGroupStateResponseData, CoordinatorRecord> writeState(
      WriteShareGroupStateRequestData request) {
    return withHistory(
        super.writeState(request), EpochHistory.in(request.topics().get(0).partitions().get(0)));
  }

  @Override
  public CoordinatorResult<Void, CoordinatorRecord> snapshotColdPartitions() {
    return withHistory(super.snapshotColdPartitions(), null);
  }

  @Override
  public CoordinatorResult<ReadShareGroupStateResponseData, CoordinatorRecord>
      readStateAndMaybeUpdateLeaderEpoch(ReadShareGroupStateRequestData request) {
    var read = super.readStateAndMaybeUpdateLeaderEpoch(request);
    var result = read.response().results().get(0).partitions().get(0);
    var topic = request.topics().get(0);
    EpochHistory current = EpochHistory.in(topic.partitions().get(0));
    if (current == null || result.errorCode() != Errors.NONE.code()) {
      return withHistory(read, null);
    }
    var key = SharePartitionKey.getInstance(request.groupId(), topic.topicId(), result.partition());
    ShareGroupOffset state = getShareStateMapValue(key);
    EpochHistory stored = histories.get(key);
    if (stored == null) {
      return new CoordinatorResult<>(
          List.of(snapshot(key, state, current.committed())), read.response());
    }
    long divergence = stored.divergenceFrom(current);
    // A log never shrinks within a leader epoch, but a delayed request makes it seem so.
    if (divergence == stored.endOffset() || current.leaderEpoch() <= stored.leaderEpoch()) {
      return withHistory(read, current);
    }
    Probe.SHARE_STATE_TRUNCATED.reached();
    LOG.warn(
        "Share partition {}: the log has lost its committed records from offset {} on. The group will get the records that replace them",
        key.asCoordinatorKey(),
        divergence);
    ShareGroupOffset kept = truncated(state, divergence);
    result.setStartOffset(kept.startOffset());
    result.setStateBatches(kept.stateBatches().stream().map(TruncatingShareShard::toWire).toList());
    return new CoordinatorResult<>(
        List.of(snapshot(key, kept, current.committedBelow(divergence))), read.response());
  }

  private static ShareGroupOffset truncated(ShareGroupOffset state, long endOffset) {
    List<PersisterStateBatch> batches =
        state.stateBatches().stream()
            .filter(one -> one.firstOffset() < endOffset)
            .map(one ->
                new PersisterStateBatch(
                    one.firstOffset(),
                    Math.min(one.lastOffset(), endOffset - 1),
                    one.deliveryState(),
                    one.deliveryCount()))
            .toList();
    return state
        .builderSupplier()
        .setStartOffset(Math.min(state.startOffset(), endOffset))
        .setDeliveryCompleteCount((int) finishedCount(batches))
        .setStateBatches(batches)
        .build();
  }

  /** The number of accepted or archived offsets in stored batches. */
  public static long finishedCount(List<PersisterStateBatch> batches) {
    return batches.stream()
        .filter(one ->
            one.deliveryState() == RecordState.ACKNOWLEDGED.id()
                || one.deliveryState() == RecordState.ARCHIVED.id())
        .mapToLong(one -> one.lastOffset() - one.firstOffset() + 1)
        .sum();
  }

  private static ReadShareGroupStateResponseData.StateBatch toWire(PersisterStateBatch batch) {
    return new ReadShareGroupStateResponseData.StateBatch()
        .setFirstOffset(batch.firstOffset())
        .setLastOffset(batch.lastOffset())
        .setDeliveryState(batch.deliveryState())
        .setDeliveryCount(batch.deliveryCount());
  }

  /** One record that replaces the state and fences earlier leaders. */
  private CoordinatorRecord snapshot(
      SharePartitionKey key, ShareGroupOffset state, EpochHistory history) {
    CoordinatorRecord record =
        ShareCoordinatorRecordHelpers.newShareSnapshotRecord(
            key.groupId(),
            key.topicId(),
            key.partition(),
            state
                .builderSupplier()
                .setSnapshotEpoch(state.snapshotEpoch() + 1)
                .setLeaderEpoch(history.leaderEpoch())
                .setCreateTimestamp(time.milliseconds())
                .setWriteTimestamp(time.milliseconds())
                .build());
    history.addTo(record.value().message());
    return record;
  }

  /** Keeps the longer history, since a new leader's high watermark may trail the stored state. */
  private <T> CoordinatorResult<T, CoordinatorRecord> withHistory(
      CoordinatorResult<T, CoordinatorRecord> result, @Nullable EpochHistory reported) {
    for (CoordinatorRecord record : result.records()) {
      EpochHistory history = histories.get(keyOf(record));
      if (reported != null && (history == null || reported.highWatermark() > history.endOffset())) {
        history = reported.committed();
      }
      if (history != null) {
        history.addTo(record.value().message());
      }
    }
    return result;
  }

  private static SharePartitionKey keyOf(CoordinatorRecord record) {
    if (record.key() instanceof ShareSnapshotKey key) {
      return SharePartitionKey.getInstance(key.groupId(), key.topicId(), key.partition());
    }
    ShareUpdateKey key = (ShareUpdateKey) record.key();
    return SharePartitionKey.getInstance(key.groupId(), key.topicId(), key.partition());
  }
}
