package dev.tidemark.partition;

import dev.tidemark.env.Shard;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.Positions;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.LogId;
import dev.tidemark.log.TransactionChecks;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.protocol.TransactionMarker;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.fetch.ServedSession;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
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
 * The only way from request handlers to replicas. Operations take values and callbacks, so that no
 * request reaches a replica and no replica leaves the shard that owns it.
 *
 * <p>There is one data shard, so every operation is a direct call. A callback runs on that shard,
 * either before the method returns or in a later event. It may run while a leader notifies its
 * waiters, and must not start another operation then.
 *
 * <p>Every method throws {@link IllegalStateException} if it is called from another thread.
 */
public final class PartitionRouter implements OfflinePartitions {
  private final Shard shard;
  private final Partitions partitions;
  private final RejectedSequences sequences = new RejectedSequences();
  private final ConsumerReads reads;
  private final FollowerSessions followers;
  private final OffsetLookups offsets;
  private final RecordDeletion deletion;
  private final ReplicaDescriptions descriptions;

  /**
   * Routes to the {@code partitions} that {@code shard} owns.
   *
   * @param newFollowerSession creates the fetch session of a follower's connection
   */
  public PartitionRouter(
      Shard shard,
      Partitions partitions,
      ReplicaSelector selector,
      ReadGates gates,
      Supplier<ServedSession> newFollowerSession) {
    this.shard = shard;
    this.partitions = partitions;
    this.reads = new ConsumerReads(shard, partitions, selector, gates);
    this.followers = new FollowerSessions(newFollowerSession);
    this.offsets = new OffsetLookups(partitions, gates);
    this.deletion = new RecordDeletion(partitions, shard.timers());
    this.descriptions = new ReplicaDescriptions(partitions);
  }

  /**
   * Appends a client's batch. To keep batches in order, wait for {@link AppendListener#onResult}
   * before appending the next one.
   */
  public void append(ProduceBatch batch, AppendListener listener) {
    shard.requireCurrent();
    new PartitionAppend(shard, sequences, batch, listener).start(partitions);
  }

  /** Starts the verification of a transaction; null if none is needed or this is not the leader. */
  public @Nullable TransactionGuard guardTransaction(
      TopicPartition partition, long producerId, short producerEpoch) {
    shard.requireCurrent();
    PartitionLeader leader = partitions.serving(partition.topic(), partition.partition());
    return leader == null ? null : TransactionChecks.guard(leader.log(), producerId, producerEpoch);
  }

  /** Appends a transaction marker, and calls back once it is committed or has failed. */
  public void appendMarker(TransactionMarker marker, Consumer<Errors> done) {
    shard.requireCurrent();
    MarkerAppend.run(partitions, marker, shard.inApplicationTime().clock().wallMs(), done);
  }

  /** Whether this broker leads a marker's partition, in the epoch that the marker names. */
  public Errors checkLeaderFor(TransactionMarker marker) {
    shard.requireCurrent();
    return MarkerAppend.checkLeader(partitions, marker);
  }

  /**
   * Reads records below the high watermark, waiting for them as long as the fetch allows.
   *
   * @param onFailure receives what the read or {@code done} throws after a wait
   * @return an action that cancels the wait
   */
  public Runnable fetch(
      ConsumerFetch fetch, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    shard.requireCurrent();
    Runnable cancel = reads.fetch(fetch, done, onFailure);
    return cancel == null ? () -> {} : guarded(cancel);
  }

  /**
   * Reads one partition once this replica meets the read's freshness requirements.
   *
   * @return an action that cancels the wait
   */
  public Runnable read(
      ContractRead read, Consumer<RecordResult> done, Consumer<RuntimeException> onFailure) {
    shard.requireCurrent();
    return guarded(reads.read(read, done, onFailure));
  }

  /** The position of a record that was just appended; null if the log no longer has it. */
  public @Nullable Position position(String topic, int partition, long offset) throws IOException {
    shard.requireCurrent();
    PartitionLeader leader = partitions.find(topic, partition);
    return leader == null ? null : Positions.at(leader, offset);
  }

  /** Serves a follower in its connection's session. Its fetch offsets advance high watermarks. */
  public void fetchForFollower(
      String connectionId, FetchRequestData fetch, Consumer<FetchResponseData> done) {
    shard.requireCurrent();
    followers.serve(connectionId, fetch, done);
  }

  /** Ends the session of a closed connection, if it has one. */
  public void endFollowerSession(String connectionId) {
    shard.requireCurrent();
    followers.end(connectionId);
  }

  /** Finds the earliest offset, the latest one, or the first at or after a timestamp. */
  public void listOffset(OffsetQuery query, Consumer<ListOffsetsPartitionResponse> done) {
    shard.requireCurrent();
    offsets.listOffset(query, done);
  }

  /** Finds where a leader epoch ends in the leader's log. */
  public void endOffsetForEpoch(
      String topic, OffsetForLeaderPartition query, Consumer<EpochEndOffset> done) {
    shard.requireCurrent();
    done.accept(offsets.endOffsetForEpoch(topic, query));
  }

  /**
   * Raises log start offsets and waits for the followers to do the same.
   *
   * @return an action that cancels the wait, but not the deletion
   */
  public Runnable deleteRecords(
      DeleteRecordsRequestData targets, Consumer<DeleteRecordsResponseData> done) {
    shard.requireCurrent();
    return guarded(deletion.start(targets, done)::cancel);
  }

  /** Lists the producers that a partition's leader knows. */
  public void describeProducers(String topic, int partition, Consumer<PartitionResponse> done) {
    shard.requireCurrent();
    done.accept(descriptions.producers(topic, partition));
  }

  /** Measures the {@code wanted} replicas, ordered by topic name and partition. */
  public void replicaSizes(Predicate<LogId> wanted, Consumer<List<ReplicaSize>> done) {
    shard.requireCurrent();
    done.accept(descriptions.sizes(wanted));
  }

  /** The name of a topic, or null if no topic has the id. */
  public @Nullable String topicName(Uuid topicId) {
    shard.requireCurrent();
    return partitions.topicName(topicId);
  }

  /** Whether this broker may serve clients as a leader now. */
  public boolean holdsLease() {
    shard.requireCurrent();
    return partitions.mayServe();
  }

  @Override
  public @Nullable String whyOffline(String topic, int partition) {
    shard.requireCurrent();
    return partitions.isOffline(topic, partition) ? partitions.whyMissing(topic, partition) : null;
  }

  @Override
  public void afterCreation(Runnable action) {
    shard.requireCurrent();
    partitions.afterCreation(action);
  }

  private Runnable guarded(Runnable action) {
    return () -> {
      shard.requireCurrent();
      action.run();
    };
  }
}
