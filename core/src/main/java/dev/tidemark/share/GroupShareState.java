package dev.tidemark.share;

import dev.tidemark.env.Shard;
import dev.tidemark.group.BackgroundStart;
import dev.tidemark.group.Detour;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.Join;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateResult;
import org.apache.kafka.server.share.persister.GroupTopicPartitionData;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateResult;
import org.apache.kafka.server.share.persister.PartitionData;
import org.apache.kafka.server.share.persister.PartitionErrorData;
import org.apache.kafka.server.share.persister.PartitionFactory;
import org.apache.kafka.server.share.persister.PartitionInfoData;
import org.apache.kafka.server.share.persister.PartitionStateData;
import org.apache.kafka.server.share.persister.PartitionStateSummaryData;
import org.apache.kafka.server.share.persister.ReadShareGroupStateParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateResult;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryResult;
import org.apache.kafka.server.share.persister.TopicData;
import org.apache.kafka.server.share.persister.WriteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.WriteShareGroupStateResult;

/**
 * The group coordinator's calls to share coordinators, and to leaders for the lag. The coordinator
 * may call from a {@link Detour}, so each method moves to the shard first.
 */
public final class GroupShareState implements GroupCoordination.ShareState {
  /** Long enough for a failover. The coordinator or its client repeats a change that fails. */
  private static final long CHANGE_TIMEOUT_MS = 15_000;

  private static final long READ_TIMEOUT_MS = 1_000;

  /** 2020 in Unix time. Counted from there, seconds fit a state epoch until 2088. */
  private static final long FIRST_EPOCH_SECOND = 1_577_836_800;

  private final Shard shard;
  private final MetadataView view;
  private final BackgroundStart<ShareServices> services;
  private int lastEpoch;

  public GroupShareState(Shard shard, MetadataView view, BackgroundStart<ShareServices> services) {
    this.shard = shard;
    this.view = view;
    this.services = services;
  }

  @Override
  public CompletableFuture<InitializeShareGroupStateResult> initializeState(
      InitializeShareGroupStateParameters request) {
    var wanted = request.groupTopicPartitionData();
    return callAll(StateCall.Api.SUMMARY, wanted, CHANGE_TIMEOUT_MS, PartitionData.class)
        .thenCompose(
            stored ->
                callAll(
                    StateCall.Api.INITIALIZE,
                    inNewEpoch(wanted, stored),
                    CHANGE_TIMEOUT_MS,
                    PartitionErrorData.class))
        .thenApply(
            topics -> new InitializeShareGroupStateResult.Builder().setTopicsData(topics).build());
  }

  /**
   * Gives an initialization a state epoch above all earlier ones. Kafka uses the group epoch, which
   * two resets can share and which restarts when a group is deleted. A leader that still has the
   * old state could then overwrite the new one, and a late copy of a request would look like a new
   * request. The clock matters only if the group was deleted under another coordinator.
   */
  private GroupTopicPartitionData<PartitionData> inNewEpoch(
      GroupTopicPartitionData<PartitionStateData> wanted, List<TopicData<PartitionData>> stored) {
    int storedEpoch =
        stored.stream()
            .flatMap(topic -> topic.partitions().stream())
            .mapToInt(PartitionData::stateEpoch)
            .max()
            .orElse(0);
    long seconds = TimeUnit.MILLISECONDS.toSeconds(shard.clock().wallMs()) - FIRST_EPOCH_SECOND;
    int epoch =
        (int) Math.min(Integer.MAX_VALUE, Math.max(seconds, Math.max(storedEpoch, lastEpoch) + 1L));
    lastEpoch = epoch;
    return new GroupTopicPartitionData<>(
        wanted.groupId(),
        wanted.topicsData().stream()
            .map(
                topic ->
                    new TopicData<>(
                        topic.topicId(),
                        topic.partitions().stream()
                            .map(
                                one ->
                                    (PartitionData)
                                        PartitionFactory.newPartitionStateData(
                                            one.partition(), epoch, one.startOffset()))
                            .toList()))
            .toList());
  }

  @Override
  public CompletableFuture<DeleteShareGroupStateResult> deleteState(
      DeleteShareGroupStateParameters request) {
    return callAll(
            StateCall.Api.DELETE,
            request.groupTopicPartitionData(),
            CHANGE_TIMEOUT_MS,
            PartitionErrorData.class)
        .thenApply(
            topics -> new DeleteShareGroupStateResult.Builder().setTopicsData(topics).build());
  }

  /**
   * Fails if a coordinator is unavailable, which Kafka would report as a partition without a start
   * offset.
   */
  @Override
  public CompletableFuture<ReadShareGroupStateSummaryResult> readSummary(
      ReadShareGroupStateSummaryParameters request) {
    return callAll(
            StateCall.Api.SUMMARY,
            request.groupTopicPartitionData(),
            READ_TIMEOUT_MS,
            PartitionStateSummaryData.class)
        .thenApply(
            topics -> {
              topics.stream()
                  .flatMap(topic -> topic.partitions().stream())
                  .filter(one -> one.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code())
                  .findFirst()
                  .ifPresent(
                      one -> {
                        throw Errors.COORDINATOR_NOT_AVAILABLE.exception(one.errorMessage());
                      });
              return new ReadShareGroupStateSummaryResult.Builder().setTopicsData(topics).build();
            });
  }

  private <R extends PartitionInfoData> CompletableFuture<List<TopicData<R>>> callAll(
      StateCall.Api api, GroupTopicPartitionData<?> request, long timeoutMs, Class<R> type) {
    CompletableFuture<List<TopicData<R>>> future = new CompletableFuture<>();
    whenStarted(
        () -> {
          long deadlineMs = shard.clock().monotonicMs() + timeoutMs;
          List<TopicData<R>> topics = new ArrayList<>();
          Join all = Join.of(1, () -> future.complete(topics));
          for (TopicData<?> topic : request.topicsData()) {
            List<R> results = new ArrayList<>();
            topics.add(new TopicData<>(topic.topicId(), results));
            for (Object one : topic.partitions()) {
              StateCall call =
                  new StateCall(api, request.groupId(), topic.topicId(), (PartitionData) one);
              int index = results.size();
              results.add(type.cast(one)); // keeps the request's order
              all.expectAnother();
              send(
                  call,
                  deadlineMs,
                  0,
                  result -> {
                    results.set(index, type.cast(result));
                    all.arrive();
                  });
            }
          }
          all.arrive();
        },
        future);
    return future;
  }

  private void send(StateCall call, long deadlineMs, int failures, Consumer<PartitionData> done) {
    services
        .get()
        .state()
        .send(
            call,
            result -> {
              if (!call.isRetriable(result, view.image())) {
                done.accept(result);
              } else if (shard.clock().monotonicMs() < deadlineMs) {
                shard
                    .timers()
                    .schedule(
                        Backoff.delayMs(failures),
                        () -> send(call, deadlineMs, failures + 1, done));
              } else {
                done.accept(
                    call.failed(
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        "The share coordinator is not available: " + result.errorMessage()));
              }
            });
  }

  @Override
  public Map<TopicPartition, CompletableFuture<OffsetResponse>> listLatestOffsets(
      Set<TopicPartition> partitions) {
    Map<TopicPartition, CompletableFuture<OffsetResponse>> futures = new LinkedHashMap<>();
    partitions.forEach(partition -> futures.put(partition, new CompletableFuture<>()));
    Detour.onShard(
        () -> services.get().latestOffsets().list(futures)); // a summary has started them
    return futures;
  }

  private void whenStarted(Runnable action, CompletableFuture<?> future) {
    Detour.onShard(
        () ->
            services.whenStarted(
                () -> {
                  try {
                    action.run();
                  } catch (RuntimeException e) {
                    future.completeExceptionally(e);
                  }
                }));
  }

  @Override
  public CompletableFuture<ReadShareGroupStateResult> readState(
      ReadShareGroupStateParameters request) {
    throw new UnsupportedOperationException("Only a partition's leader reads its state");
  }

  @Override
  public CompletableFuture<WriteShareGroupStateResult> writeState(
      WriteShareGroupStateParameters request) {
    throw new UnsupportedOperationException("Only a partition's leader writes its state");
  }

  @Override
  public void stop() {}

  @Override
  public void close() {}
}
