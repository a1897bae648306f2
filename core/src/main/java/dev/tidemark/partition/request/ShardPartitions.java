package dev.tidemark.partition.request;

import dev.tidemark.env.Shard;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.Positions;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.TransactionChecks;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.batch.TransactionMarker;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.fetch.ReplicaFetchSession;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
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

/** One shard's side of {@link PartitionRouter}, which documents the operations. */
public final class ShardPartitions {
  private final Shard shard;
  private final Partitions partitions;
  private final RemoteAppends remoteAppends;
  private final RejectedSequences sequences;
  private final FirstAppends firstAppends = new FirstAppends();
  private final ConsumerReads reads;
  private final ReplicaFetchSessions followers;
  private final OffsetLookups offsets;
  private final RecordDeletion deletion;
  private final ReplicaDescriptions descriptions;

  /**
   * Serves the {@code partitions} that {@code shard} owns.
   *
   * @param newFollowerSession creates the fetch session of a follower's connection
   */
  public ShardPartitions(
      Shard shard,
      Partitions partitions,
      ReplicaSelector selector,
      ReadGates gates,
      Supplier<ReplicaFetchSession> newFollowerSession) {
    this.shard = shard;
    this.partitions = partitions;
    this.sequences = new RejectedSequences(shard.clock());
    this.remoteAppends = new RemoteAppends(this::append, shard.clock());
    this.reads = new ConsumerReads(shard, partitions, selector, gates);
    this.followers = new ReplicaFetchSessions(newFollowerSession);
    this.offsets = new OffsetLookups(partitions, gates, shard);
    this.deletion = new RecordDeletion(partitions, shard.timers());
    this.descriptions = new ReplicaDescriptions(partitions);
  }

  void append(ProduceBatch batch, AppendListener listener) {
    new PartitionAppend(shard, partitions, sequences, firstAppends, batch, listener).start();
  }

  RejectedSequences sequences() {
    return sequences;
  }

  void appendFor(String connectionId, List<Append> appends, Shard caller) {
    remoteAppends.append(connectionId, appends, caller);
  }

  Optional<TransactionGuard> guardTransaction(
      TopicPartition partition, long producerId, short producerEpoch) {
    if (partitions.find(partition) == null) {
      // Otherwise the append would take the leadership, and then reject the unverified batch.
      partitions.applyDeferredRole(partition.topic(), partition.partition());
    }
    return Optional.ofNullable(partitions.find(partition))
        .filter(leader -> !partitions.proofs().isStrict() || partitions.mayServe())
        .map(leader -> TransactionChecks.guard(leader.log(), producerId, producerEpoch));
  }

  void appendMarker(TransactionMarker marker, boolean syncs, Consumer<Errors> done) {
    MarkerAppend.run(partitions, marker, syncs, shard.inApplicationTime().clock().wallMs(), done);
  }

  void syncMarker(TransactionMarker marker, Consumer<Errors> done) {
    MarkerAppend.sync(partitions, marker, done);
  }

  Errors checkLeaderFor(TransactionMarker marker) {
    return MarkerAppend.checkLeader(partitions, marker);
  }

  Runnable fetch(
      ConsumerFetch fetch, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    Runnable cancel = reads.fetch(fetch, done, onFailure);
    return cancel == null ? () -> {} : cancel;
  }

  /** Counts the bytes that a {@link SplitFetch} has sent of each partition; -1 means an error. */
  void countFetched(List<PartitionFetch> fetched, int[] bytes) {
    for (int i = 0; i < bytes.length; i++) {
      FetchAttempt.count(
          partitions,
          fetched.get(i).key().roleIn(partitions),
          bytes[i] >= 0,
          Math.max(0, bytes[i]));
    }
  }

  Runnable read(
      ContractRead read, Consumer<RecordResult> done, Consumer<RuntimeException> onFailure) {
    return reads.read(read, done, onFailure);
  }

  @Nullable Position position(String topic, int partition, long offset) throws IOException {
    PartitionLeader leader = partitions.find(topic, partition);
    return leader == null ? null : Positions.at(partitions.clientLog(leader), offset);
  }

  void fetchForFollower(
      String connectionId, FetchRequestData fetch, Consumer<FetchResponseData> done) {
    followers.serve(connectionId, fetch, done);
  }

  void endFollowerSession(String connectionId) {
    followers.end(connectionId);
  }

  Runnable listOffset(
      OffsetQuery query,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    offsets.listOffset(query, done, onFailure);
    return () -> {};
  }

  void endOffsetForEpoch(
      String topic,
      OffsetForLeaderPartition query,
      boolean isFromReplica,
      Consumer<EpochEndOffset> done) {
    offsets.endOffsetForEpoch(topic, query, isFromReplica, done);
  }

  Runnable deleteRecords(
      DeleteRecordsRequestData targets, Consumer<DeleteRecordsResponseData> done) {
    return deletion.start(targets, done)::cancel;
  }

  PartitionResponse describeProducers(String topic, int partition) {
    return descriptions.producers(topic, partition);
  }

  List<ReplicaSize> replicaSizes(Predicate<LogId> wanted) {
    return descriptions.sizes(wanted);
  }

  @Nullable String topicName(Uuid topicId) {
    return partitions.topicName(topicId);
  }

  boolean holdsLease() {
    return partitions.mayServe();
  }

  boolean leads(TopicPartition partition) {
    return partitions.find(partition) != null;
  }

  boolean mayServe(TopicPartition partition) {
    return partitions.serving(partition.topic(), partition.partition()) != null;
  }

  void prove(TopicPartition partition, Consumer<Boolean> done) {
    partitions.proofs().prove(partitions.find(partition), done);
  }
}
