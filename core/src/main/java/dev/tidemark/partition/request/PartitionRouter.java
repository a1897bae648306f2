package dev.tidemark.partition.request;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.batch.TransactionMarker;
import dev.tidemark.protocol.field.ShardRouteField;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.shard.ShardPlacement.Share;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The only way for request handlers to reach replicas. Operations take values and callbacks, so
 * that no request object reaches a replica and no replica leaves the shard that owns it.
 *
 * <p>Each data shard has a router. A callback runs on that shard, either before the method returns
 * or in a later event. A callback may run while a leader is notifying its waiters, and must not
 * start another operation at that point. {@code onFailure} receives any exception that is thrown
 * after the method has returned.
 *
 * <p>Every method throws {@link IllegalStateException} if it is called from another thread.
 */
public final class PartitionRouter {
  private static final Comparator<ReplicaSize> BY_PARTITION =
      Comparator.comparing((ReplicaSize size) -> size.id().topic())
          .thenComparingInt(size -> size.id().partition());

  private final ShardCalls<ShardPartitions> shards;
  private final Map<String, Integer> followerSessionOwners = new HashMap<>();

  public PartitionRouter(ShardCalls<ShardPartitions> shards) {
    this.shards = shards;
  }

  /**
   * The shard that owns the partition. If the topic id is unknown ({@code topic} is null), returns
   * this shard, which then rejects the request.
   */
  private int ownerOf(@Nullable String topic, int partition) {
    return topic == null ? shards.here() : shards.placement().ownerOf(topic, partition);
  }

  /**
   * Whether this shard owns the batch's partition. If so, use {@link #append}; otherwise use {@link
   * #appendRemotely}.
   */
  public boolean isLocal(ProduceBatch batch) {
    shards.requireCurrent();
    return ownerOf(batch.topic(), batch.partition()) == shards.here();
  }

  /**
   * Appends a client's batch to a partition of this shard. To keep batches in order, wait for
   * {@link AppendListener#onResult} before appending the next one.
   */
  public void append(ProduceBatch batch, AppendListener listener) {
    shards.requireCurrent();
    if (batch.topic() == null) {
      rememberOnOtherShards(batch);
    }
    shards.local().append(batch, listener);
  }

  /**
   * Records on all other shards that a batch with an unknown topic id is rejected, since without
   * the topic's name any of them may turn out to own the partition. Each records the rejection
   * before it receives a later batch from this shard.
   */
  private void rememberOnOtherShards(ProduceBatch unknown) {
    Consumer<RejectedSequences> rejection = RejectedSequences.rejectionOf(unknown);
    for (int index = 0; rejection != null && index < shards.placement().count(); index++) {
      if (index != shards.here()) {
        shards.run(index, other -> rejection.accept(other.sequences()));
      }
    }
  }

  /**
   * Appends batches on other shards. Each shard appends a connection's batches in the order in
   * which they were passed, so the caller need not wait. They cannot be canceled.
   */
  public void appendRemotely(String connectionId, List<Append> appends) {
    shards.requireCurrent();
    Map<Integer, List<Append>> byOwner = new TreeMap<>();
    for (Append one : appends) {
      int owner = ownerOf(one.batch().topic(), one.batch().partition());
      byOwner.computeIfAbsent(owner, key -> new ArrayList<>()).add(one);
    }
    var caller = shards.shard(shards.here());
    byOwner.forEach((owner, owned) ->
        Failures.contain(
            () ->
                shards.run(owner, partitions -> partitions.appendFor(connectionId, owned, caller)),
            // The request holds its buffer until every batch has a result.
            e ->
                owned.forEach(
                    one -> one.listener().onResult(RemoteAppends.failed(one.batch(), e), false))));
  }

  /**
   * Starts the verification of a transaction; empty if none is needed or this broker is not the
   * leader.
   */
  public void guardTransaction(
      TopicPartition partition,
      long producerId,
      short producerEpoch,
      Consumer<Optional<TransactionGuard>> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    shards.call(
        ownerOf(partition.topic(), partition.partition()),
        (owner, result) ->
            result.accept(owner.guardTransaction(partition, producerId, producerEpoch)),
        done,
        onFailure);
  }

  /**
   * Appends a transaction marker, and calls back once it is committed or has failed. With {@code
   * syncs}, it is also synced on this broker.
   */
  public void appendMarker(TransactionMarker marker, boolean syncs, Consumer<Errors> done) {
    shards.requireCurrent();
    shards.call(
        ownerOf(marker.partition().topic(), marker.partition().partition()),
        (owner, result) -> owner.appendMarker(marker, syncs, result),
        done,
        ShardCalls::rethrow);
  }

  /** Syncs a marker that a coordinator has appended to a partition of this shard. */
  public void syncMarker(TransactionMarker marker, Consumer<Errors> done) {
    shards.requireCurrent();
    shards.local().syncMarker(marker, done);
  }

  /** Whether this shard leads a marker's partition, in the epoch that the marker names. */
  public Errors checkLeaderFor(TransactionMarker marker) {
    return shards.local().checkLeaderFor(marker);
  }

  /**
   * Reads records below the high watermark, waiting for them as long as the fetch allows.
   *
   * @return an action that cancels the wait
   */
  public Runnable fetch(
      ConsumerFetch fetch, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    int owner = shards.here();
    if (shards.placement().count() > 1 && !fetch.partitions().isEmpty()) {
      int[] owners = fetch.partitions().stream().mapToInt(one -> ownerOf(one.key())).toArray();
      if (Arrays.stream(owners).anyMatch(other -> other != owners[0])) {
        SplitFetch split = new SplitFetch(shards, fetch, owners, done, onFailure);
        split.start();
        return split::cancel;
      }
      owner = owners[0];
    }
    return shards.await(
        owner, (target, result, failed) -> target.fetch(fetch, result, failed), done, onFailure);
  }

  private int ownerOf(PartitionFetch.Key key) {
    return ownerOf(key.topic() == null ? topicName(key.topicId()) : key.topic(), key.partition());
  }

  /**
   * Reads one partition once this replica meets the read's freshness requirements.
   *
   * @return an action that cancels the wait
   */
  public Runnable read(
      ContractRead read, Consumer<RecordResult> done, Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    return shards.await(
        ownerOf(read.topic(), read.partition()),
        (owner, result, failed) -> owner.read(read, result, failed),
        done,
        onFailure);
  }

  /** The position of a record that this shard just appended; null if the log no longer has it. */
  public @Nullable Position position(String topic, int partition, long offset) throws IOException {
    return shards.local().position(topic, partition, offset);
  }

  /** Serves a follower in its connection's session. Its fetch offsets advance high watermarks. */
  public void fetchForFollower(
      String connectionId,
      FetchRequestData fetch,
      Consumer<FetchResponseData> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    Share leader = ShardRouteField.of(fetch).leader();
    if (!leader.placement().equals(shards.placement())) {
      // The follower has not seen this broker's registration yet, and retries after a backoff.
      done.accept(new FetchResponseData().setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
      return;
    }
    Integer before = followerSessionOwners.put(connectionId, leader.index());
    if (before != null && before != leader.index()) {
      shards.run(before, owner -> owner.endFollowerSession(connectionId));
    }
    shards.<FollowerResult>call(
        leader.index(),
        (owner, result) ->
            owner.fetchForFollower(
                connectionId, fetch, response -> result.accept(new FollowerResult(response))),
        result -> done.accept(result.response),
        onFailure);
  }

  private record FollowerResult(FetchResponseData response) implements ShardCalls.Releasable {
    @Override
    public void release() {
      FileRecords.releaseAll(response);
    }
  }

  /** Ends the session of a closed connection, if it has one. */
  public void endFollowerSession(String connectionId) {
    shards.requireCurrent();
    Integer index = followerSessionOwners.remove(connectionId);
    shards.run(
        index == null ? shards.here() : index, owner -> owner.endFollowerSession(connectionId));
  }

  /** Finds the earliest offset, the latest one, or the first at or after a timestamp. */
  public void listOffset(
      OffsetQuery query,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    Runnable _ =
        shards.await(
            ownerOf(query.topic(), query.partition().partitionIndex()),
            (owner, result, failed) -> owner.listOffset(query, result, failed),
            done,
            onFailure);
  }

  /** Finds where a leader epoch ends in the leader's log. */
  public void endOffsetForEpoch(
      String topic,
      OffsetForLeaderPartition query,
      boolean isFromReplica,
      Consumer<EpochEndOffset> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    shards.call(
        ownerOf(topic, query.partition()),
        (owner, result) -> owner.endOffsetForEpoch(topic, query, isFromReplica, result),
        done,
        onFailure);
  }

  /**
   * Raises log start offsets and waits for the followers to do the same.
   *
   * @return an action that cancels the wait, but not the deletion
   */
  public Runnable deleteRecords(
      DeleteRecordsRequestData targets,
      Consumer<DeleteRecordsResponseData> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    return SplitDeletion.start(shards, targets, done, onFailure);
  }

  /** Lists the producers that a partition's leader knows. */
  public void describeProducers(
      String topic,
      int partition,
      Consumer<PartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    shards.call(
        ownerOf(topic, partition),
        (owner, result) -> result.accept(owner.describeProducers(topic, partition)),
        done,
        onFailure);
  }

  /** Measures the {@code wanted} replicas, ordered by topic name and partition. */
  public void replicaSizes(
      Predicate<LogId> wanted,
      Consumer<List<ReplicaSize>> done,
      Consumer<RuntimeException> onFailure) {
    shards.requireCurrent();
    shards.<List<ReplicaSize>>gather(
        (owner, result) -> result.accept(owner.replicaSizes(wanted)),
        all -> done.accept(all.stream().flatMap(List::stream).sorted(BY_PARTITION).toList()),
        onFailure);
  }

  /** The name of a topic, or null if no topic has the id. */
  public @Nullable String topicName(Uuid topicId) {
    return shards.local().topicName(topicId);
  }

  /** Whether this broker holds its lease now. */
  public boolean holdsLease() {
    return shards.local().holdsLease();
  }

  /** Whether this shard has the partition's leader role. */
  public boolean leads(TopicPartition partition) {
    return shards.local().leads(partition);
  }

  /** Whether this shard leads the partition, with the lease or a recent replica round. */
  public boolean mayServe(TopicPartition partition) {
    return shards.local().mayServe(partition);
  }

  /**
   * Reports whether the lease, or a new replica round for a partition of this shard, rules out a
   * successor.
   */
  public void prove(TopicPartition partition, Consumer<Boolean> done) {
    shards.local().prove(partition, done);
  }
}
