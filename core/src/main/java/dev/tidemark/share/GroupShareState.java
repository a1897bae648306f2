package dev.tidemark.share;

import dev.tidemark.env.Shard;
import dev.tidemark.group.BackgroundStart;
import dev.tidemark.group.Detour;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.Failures;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateResult;
import org.apache.kafka.server.share.persister.GroupTopicPartitionData;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateResult;
import org.apache.kafka.server.share.persister.PartitionData;
import org.apache.kafka.server.share.persister.PartitionErrorData;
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
  private static final long READ_TIMEOUT_MS = 1_000;

  private final Shard shard;
  private final MetadataView view;
  private final BackgroundStart<ShareServices> services;
  private final StateChanges changes;

  public GroupShareState(
      Shard shard,
      MetadataView view,
      GroupCoordination groups,
      BackgroundStart<ShareServices> services) {
    this.shard = shard;
    this.view = view;
    this.services = services;
    this.changes = new StateChanges(shard, view, groups);
  }

  @Override
  public CompletableFuture<InitializeShareGroupStateResult> initializeState(
      InitializeShareGroupStateParameters request) {
    return change(StateCall.Api.INITIALIZE, request.groupTopicPartitionData())
        .thenApply(
            topics -> new InitializeShareGroupStateResult.Builder().setTopicsData(topics).build());
  }

  @Override
  public CompletableFuture<DeleteShareGroupStateResult> deleteState(
      DeleteShareGroupStateParameters request) {
    return change(StateCall.Api.DELETE, request.groupTopicPartitionData())
        .thenApply(
            topics -> new DeleteShareGroupStateResult.Builder().setTopicsData(topics).build());
  }

  private CompletableFuture<List<TopicData<PartitionErrorData>>> change(
      StateCall.Api api, GroupTopicPartitionData<?> request) {
    CompletableFuture<List<PartitionData>> results = new CompletableFuture<>();
    whenStarted(
        () ->
            changes.apply(
                services.get().state(), request.groupId(), StateCalls.of(api, request), results),
        results);
    return results.thenApply(all -> StateCalls.byTopic(request, all, PartitionErrorData.class));
  }

  /**
   * Fails if a coordinator is unavailable, which Kafka would report as a partition without a start
   * offset.
   */
  @Override
  public CompletableFuture<ReadShareGroupStateSummaryResult> readSummary(
      ReadShareGroupStateSummaryParameters request) {
    var wanted = request.groupTopicPartitionData();
    CompletableFuture<List<PartitionData>> results = new CompletableFuture<>();
    whenStarted(
        () ->
            new StateCalls(shard, view, services.get().state(), READ_TIMEOUT_MS)
                .sendAll(
                    StateCalls.of(StateCall.Api.SUMMARY, wanted), () -> true, results::complete),
        results);
    return results.thenApply(all -> {
      for (PartitionData one : all) {
        if (one.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code()) {
          throw Errors.COORDINATOR_NOT_AVAILABLE.exception(one.errorMessage());
        }
      }
      return new ReadShareGroupStateSummaryResult.Builder()
          .setTopicsData(StateCalls.byTopic(wanted, all, PartitionStateSummaryData.class))
          .build();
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
        () -> services.whenStarted(() -> Failures.contain(action, future::completeExceptionally)));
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
