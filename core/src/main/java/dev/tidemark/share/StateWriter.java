package dev.tidemark.share;

import dev.tidemark.env.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import kafka.server.share.ShardSharePartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.share.TruncatingShareShard;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateResult;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateResult;
import org.apache.kafka.server.share.persister.PartitionAllData;
import org.apache.kafka.server.share.persister.PartitionData;
import org.apache.kafka.server.share.persister.PartitionFactory;
import org.apache.kafka.server.share.persister.Persister;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.apache.kafka.server.share.persister.ReadShareGroupStateParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateResult;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryResult;
import org.apache.kafka.server.share.persister.TopicData;
import org.apache.kafka.server.share.persister.WriteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.WriteShareGroupStateResult;
import org.jspecify.annotations.Nullable;

/**
 * Stores the changes of one share partition. One write is in flight at a time and is repeated until
 * its result is final; the changes that arrive meanwhile share the next one. So the stored state is
 * always a prefix of the changes, and Kafka's class never has to roll one back.
 */
final class StateWriter implements Persister {
  static final long CHECK_INTERVAL_MS = 10_000;

  private final PartitionEvents events;
  private final String group;
  private final Uuid topicId;
  private final PartitionAllData loaded;
  private final Consumer<PartitionData> onRejected;
  private final Consumer<List<PersisterStateBatch>> onChanged;
  private List<PersisterStateBatch> changes = new ArrayList<>();
  private @Nullable PartitionData latest;
  private long finishedCount;
  private long startOffset;
  private long nextCheckMs;
  private List<Runnable> afterQueued = new ArrayList<>();
  private @Nullable List<Runnable> afterInFlight;

  /**
   * Creates the writer.
   *
   * @param onChanged receives each change when it is queued, and again when it is stored
   * @param onRejected receives the result of a write that can never succeed
   */
  StateWriter(
      PartitionEvents events,
      String group,
      Uuid topicId,
      PartitionAllData loaded,
      Consumer<List<PersisterStateBatch>> onChanged,
      Consumer<PartitionData> onRejected) {
    this.onChanged = onChanged;
    this.events = events;
    this.group = group;
    this.topicId = topicId;
    this.loaded = loaded;
    this.startOffset = loaded.startOffset();
    this.finishedCount =
        loaded.startOffset() + TruncatingShareShard.finishedCount(loaded.stateBatches());
    this.onRejected = onRejected;
    this.nextCheckMs = events.context().shard().clock().monotonicMs() + CHECK_INTERVAL_MS;
  }

  @Override
  public CompletableFuture<ReadShareGroupStateResult> readState(
      ReadShareGroupStateParameters request) {
    return CompletableFuture.completedFuture(
        new ReadShareGroupStateResult.Builder()
            .setTopicsData(
                List.of(new TopicData<>(topicId, List.of(StoredCounts.fromStored(loaded)))))
            .build());
  }

  /** Only queues the change; see {@link #flush}. */
  @Override
  public CompletableFuture<WriteShareGroupStateResult> writeState(
      WriteShareGroupStateParameters request) {
    PartitionData change =
        (PartitionData) request.groupTopicPartitionData().topicsData().get(0).partitions().get(0);
    latest = change;
    startOffset = change.startOffset();
    finishedCount = change.startOffset() + change.deliveryCompleteCount();
    change.stateBatches().forEach(batch -> add(StoredCounts.toStored(batch)));
    onChanged.accept(change.stateBatches());
    afterQueued.add(() -> onChanged.accept(change.stateBatches()));
    CompletableFuture<WriteShareGroupStateResult> future = new CompletableFuture<>();
    afterQueued.add(() ->
        future.complete(
            new WriteShareGroupStateResult.Builder()
                .setTopicsData(
                    List.of(
                        new TopicData<>(
                            topicId,
                            List.of(
                                PartitionFactory.newPartitionErrorData(
                                    change.partition(), Errors.NONE.code(), null)))))
                .build()));
    return future;
  }

  /** Joins neighbors, since a consumer's partial acknowledgement yields one batch per offset. */
  private void add(PersisterStateBatch batch) {
    PersisterStateBatch last = changes.isEmpty() ? null : changes.get(changes.size() - 1);
    if (last != null
        && last.lastOffset() + 1 == batch.firstOffset()
        && last.deliveryState() == batch.deliveryState()
        && last.deliveryCount() == batch.deliveryCount()) {
      changes.set(
          changes.size() - 1,
          new PersisterStateBatch(
              last.firstOffset(),
              batch.lastOffset(),
              batch.deliveryState(),
              batch.deliveryCount()));
    } else {
      changes.add(batch);
    }
  }

  /** Runs {@code action} once all changes so far are stored. */
  void whenStored(Runnable action) {
    if (latest != null) {
      afterQueued.add(action);
    } else if (afterInFlight != null) {
      afterInFlight.add(action);
    } else {
      action.run();
    }
  }

  /** Finds out, without a write, whether the state was reset or deleted. */
  void checkEpoch() {
    Clock clock = events.context().shard().clock();
    nextCheckMs = Long.MAX_VALUE;
    StateCall summary =
        new StateCall(StateCall.Api.SUMMARY, group, topicId, (PartitionData) loaded);
    events.callState(
        summary,
        stored -> {
          nextCheckMs = clock.monotonicMs() + CHECK_INTERVAL_MS;
          if (stored.errorCode() == Errors.NONE.code()
              && stored.stateEpoch() != loaded.stateEpoch()) {
            onRejected.accept(summary.failed(Errors.FENCED_STATE_EPOCH, "The group was reset."));
          }
        });
  }

  boolean isCheckDue() {
    return events.context().shard().clock().monotonicMs() >= nextCheckMs;
  }

  /** {@link ShardSharePartition#finishedCount} as of the latest change. */
  long finishedCount() {
    return finishedCount;
  }

  /** The start offset in the latest change, which is from before that change took effect. */
  long startOffset() {
    return startOffset;
  }

  boolean isIdle() {
    return latest == null && afterInFlight == null;
  }

  /** Starts a write if there are changes and none is in flight. */
  void flush() {
    PartitionData last = latest;
    if (last == null || afterInFlight != null) {
      return;
    }
    PartitionData write =
        new PartitionData(
            last.partition(),
            last.stateEpoch(),
            last.startOffset(),
            last.deliveryCompleteCount(),
            Errors.NONE.code(),
            null,
            last.leaderEpoch(),
            changes);
    List<Runnable> waiting = afterQueued;
    afterInFlight = waiting;
    afterQueued = new ArrayList<>();
    changes = new ArrayList<>();
    latest = null;
    events.callState(
        new StateCall(StateCall.Api.WRITE, group, topicId, write),
        result -> {
          if (result.errorCode() == Errors.NONE.code()) {
            afterInFlight = null;
            waiting.forEach(Runnable::run);
          } else {
            onRejected.accept(result);
          }
        });
  }

  @Override
  public CompletableFuture<InitializeShareGroupStateResult> initializeState(
      InitializeShareGroupStateParameters request) {
    throw notForLeaders();
  }

  @Override
  public CompletableFuture<DeleteShareGroupStateResult> deleteState(
      DeleteShareGroupStateParameters request) {
    throw notForLeaders();
  }

  @Override
  public CompletableFuture<ReadShareGroupStateSummaryResult> readSummary(
      ReadShareGroupStateSummaryParameters request) {
    throw notForLeaders();
  }

  private static UnsupportedOperationException notForLeaders() {
    return new UnsupportedOperationException("Only the group coordinator makes this call");
  }

  @Override
  public void stop() {}
}
