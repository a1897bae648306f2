package dev.tidemark.partition.request;

import dev.tidemark.env.Background;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.TimestampSearch;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.ReadPointField;
import dev.tidemark.replica.EarlierProducers;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import dev.tidemark.tier.HistoryException;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** Finds offsets by timestamp or leader epoch in one shard's replicas. */
final class OffsetLookups {
  private static final short FIRST_VERSION_WITH_EPOCH = 4;
  private static final short FIRST_VERSION_WITH_NOT_AVAILABLE = 5;
  private static final Errors LEGACY_OFFSET_NOT_AVAILABLE = Errors.LEADER_NOT_AVAILABLE;
  private static final long NO_OFFSET = -1;
  private static final long NO_TIMESTAMP = -1;

  private final Partitions partitions;
  private final ReadGates gates;
  private final Background background;
  private final Timers timers;
  private final HistoryOffsets history;

  OffsetLookups(Partitions partitions, ReadGates gates, Shard shard) {
    this.background = shard.background();
    this.timers = shard.timers();
    this.history = new HistoryOffsets(partitions, timers);
    this.gates = gates;
    this.partitions = partitions;
  }

  void endOffsetForEpoch(
      String topic,
      OffsetForLeaderPartition requested,
      boolean isFromReplica,
      Consumer<EpochEndOffset> done) {
    Consumer<Boolean> respond =
        isProven ->
            respond(
                requested, () -> epochEnd(topic, requested, isFromReplica, isProven, false), done);
    PartitionLeader leader = partitions.find(topic, requested.partition());
    if (isFromReplica) {
      respond.accept(true); // a wait would block the connection on which the follower confirms
    } else if (leader != null && EmptySourceEpochs.contains(leader, requested.leaderEpoch())) {
      // A read point includes the proof of leadership.
      EmptySourceEpochs.confirm(
          leader,
          gates,
          isCaughtUp -> {
            if (isCaughtUp) {
              respond(requested, () -> epochEnd(topic, requested, false, true, true), done);
            } else {
              done.accept(
                  new EpochEndOffset()
                      .setPartition(requested.partition())
                      .setErrorCode(Errors.OFFSET_NOT_AVAILABLE.code()));
            }
          });
    } else {
      partitions.proofs().prove(leader, respond);
    }
  }

  private void respond(
      OffsetForLeaderPartition requested,
      HistoryWait.Lookup<EpochEndOffset> lookup,
      Consumer<EpochEndOffset> done) {
    Runnable onUnavailable =
        () ->
            done.accept(
                new EpochEndOffset()
                    .setPartition(requested.partition())
                    .setErrorCode(Errors.KAFKA_STORAGE_ERROR.code()));
    new HistoryWait<>(timers, partitions, lookup, done, onUnavailable)
        .start(HistoryWait.MAX_WAIT_MS);
  }

  private EpochEndOffset epochEnd(
      String topic,
      OffsetForLeaderPartition requested,
      boolean isFromReplica,
      boolean isProven,
      boolean isCaughtUp)
      throws HistoryException {
    EpochEndOffset response = new EpochEndOffset().setPartition(requested.partition());
    PartitionLeader partition = partitions.serving(topic, requested.partition());
    if (partition == null || !isProven) {
      return response.setErrorCode(
          partitions.missing(topic, requested.partition(), requested.currentLeaderEpoch()).code());
    }
    Errors epochError = partition.checkEpoch(requested.currentLeaderEpoch());
    if (epochError != Errors.NONE) {
      return response.setErrorCode(epochError.code());
    }
    if (isCaughtUp && EmptySourceEpochs.contains(partition, requested.leaderEpoch())) {
      EpochEnd end = EmptySourceEpochs.endOf(partition, requested.leaderEpoch());
      return response.setLeaderEpoch(end.epoch()).setEndOffset(end.endOffsetExclusive());
    }
    if (!isFromReplica && partition.isAheadOfMirror(requested.leaderEpoch())) {
      return response.setErrorCode(Errors.OFFSET_NOT_AVAILABLE.code());
    }
    EpochEnd end =
        isFromReplica
            ? partition.epochEndForFollower(requested.leaderEpoch())
            : partitions.clientLog(partition).endOffsetForEpoch(requested.leaderEpoch());
    if (isFromReplica && partition.needsOnlyIsr() && partitions.mayServe()) {
      PrivateField.FOLLOWER_MAY_RESTART.putFlag(response);
    }
    return response.setLeaderEpoch(end.epoch()).setEndOffset(end.endOffsetExclusive());
  }

  /**
   * Handles one partition of a ListOffsets request. If the latest offset is to serve as a read
   * point, the response may have to wait for a confirmation round.
   */
  void listOffset(
      OffsetQuery query,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    PartitionLeader leader = partitions.find(query.topic(), query.partition().partitionIndex());
    Consumer<Boolean> afterWait =
        isProven ->
            Failures.contain(
                () -> {
                  if (isProven) {
                    lookUp(query, done, onFailure);
                  } else {
                    done.accept(failed(query.partition(), Errors.NOT_LEADER_OR_FOLLOWER));
                  }
                },
                onFailure);
    // A read point gets its new round from the read gate.
    LeaderProofs.Round round =
        isReadPoint(query) ? LeaderProofs.Round.RECENT : LeaderProofs.Round.NEW;
    if (leader == null
        || !query.isFromClient()
        || !partitions.proofs().awaitProof(leader, round, afterWait)) {
      lookUp(query, done, onFailure);
    }
  }

  private boolean isReadPoint(OffsetQuery query) {
    ReadConfig topic = gates.topics().of(query.topic());
    return query.partition().timestamp() == ListOffsetsRequest.LATEST_TIMESTAMP
        && query.isFromClient()
        && (ReadPointField.of(query.partition()) != null
            || query.wantsReadPoint()
            || topic.confirmByRound()
            || topic.maxStalenessMs() >= 0);
  }

  private void lookUp(
      OffsetQuery query,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    lookUpLocally(query, local -> addHistory(query, local, done, onFailure), onFailure);
  }

  /** Replicas copy only the local log, so only clients learn of the history. */
  private void addHistory(
      OffsetQuery query,
      ListOffsetsPartitionResponse local,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    PartitionReplica replica = partitions.role(query.topic(), query.partition().partitionIndex());
    if (replica == null
        || !replica.log().config().isTiered()
        || !query.isFromClient()
        || local.errorCode() != Errors.NONE.code()) {
      done.accept(local);
      return;
    }
    history.complete(
        replica,
        query.partition().timestamp(),
        new TimestampedOffset(local.timestamp(), local.offset(), local.leaderEpoch()),
        found ->
            Failures.contain(
                () ->
                    done.accept(
                        found == null
                            ? failed(query.partition(), Errors.KAFKA_STORAGE_ERROR)
                            : respond(query, found, Errors.NONE)),
                onFailure));
  }

  private void lookUpLocally(
      OffsetQuery query,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    ListOffsetsPartition requested = query.partition();
    PartitionLeader leader = partitions.find(query.topic(), requested.partitionIndex());
    ReadPointField point = ReadPointField.of(requested);
    ReadConfig topic = gates.topics().of(query.topic());
    if (query.searchesByTimestamp()) {
      search(query, done, onFailure);
    } else if (leader != null
        && !query.isFromClient()
        && PrivateField.EARLIER_PRODUCERS.isIn(requested)) {
      ListOffsetsPartitionResponse response = listOffset(query);
      long offset = PrivateField.EARLIER_PRODUCERS.longIn(requested, 0);
      if (response.errorCode() == Errors.NONE.code()) {
        PrivateField.EARLIER_PRODUCERS.put(response, EarlierProducers.snapshotOf(leader, offset));
      }
      done.accept(response);
    } else if (leader == null || !isReadPoint(query)) {
      done.accept(listOffset(query));
    } else if (point == null) {
      confirm(query, leader, topic.confirmByRound(), done);
    } else if (!point.topicId().equals(leader.log().id().topicId())) {
      done.accept(failed(requested, Errors.INCONSISTENT_TOPIC_ID));
    } else {
      if (!point.matchesLeader()) {
        leader.respondTo(point.followerId());
      }
      if (point.missesBound()) {
        gates.avoid(leader, point.followerId());
      }
      confirm(query, leader, point.round(), done);
    }
  }

  private void confirm(
      OffsetQuery query,
      PartitionLeader leader,
      boolean round,
      Consumer<ListOffsetsPartitionResponse> done) {
    gates.await(
        ReadGates.ROUND_TIMEOUT_MS,
        wait -> {
          ListOffsetsPartitionResponse result =
              leader.isStopped() || wait.isTimedOut()
                  ? failed(query.partition(), Errors.NOT_LEADER_OR_FOLLOWER)
                  : listOffset(query);
          if (result.errorCode() == Errors.NONE.code()
              && !gates.of(leader).admits(wait.arrival(), 0, round)) {
            wait.watch(gates.of(leader));
            return false;
          }
          done.accept(result);
          return true;
        },
        failure -> {
          throw failure;
        });
  }

  /**
   * Searches by timestamp in the background. After an error, or if the log or role changes
   * meanwhile, the lookup is repeated on the shard.
   */
  private void search(
      OffsetQuery query,
      Consumer<ListOffsetsPartitionResponse> done,
      Consumer<RuntimeException> onFailure) {
    ListOffsetsPartition requested = query.partition();
    PartitionReplica replica = replicaFor(query);
    Runnable onShard = () -> done.accept(listOffset(query));
    if (replica == null
        || replica.log().sizeInBytes() == 0
        || replica.checkEpoch(requested.currentLeaderEpoch()) != Errors.NONE
        || query.version() < firstVersionOf(requested.timestamp())) {
      onShard.run();
      return;
    }
    int epoch = replica.leaderEpoch();
    Errors endError = checkEndKnown(replica, query, orNone(null));
    TimestampSearch.start(
        replica.log(),
        requested.timestamp(),
        endOffsetFor(replica, query),
        background,
        found -> {
          if (replicaFor(query) == replica && replica.leaderEpoch() == epoch) {
            TimestampedOffset result = orNone(found);
            done.accept(
                respond(query, result, dependsOnEnd(query, result) ? endError : Errors.NONE));
          } else {
            onShard.run();
          }
        },
        onShard,
        onFailure);
  }

  private @Nullable PartitionReplica replicaFor(OffsetQuery query) {
    return query.replicaId() == ListOffsetsRequest.DEBUGGING_REPLICA_ID
        ? partitions.role(query.topic(), query.partition().partitionIndex())
        : partitions.serving(query.topic(), query.partition().partitionIndex());
  }

  private static long endOffsetFor(PartitionReplica replica, OffsetQuery query) {
    long end = query.isFromClient() ? replica.highWatermark() : replica.log().logEndOffset();
    return query.readCommitted() ? Math.min(end, replica.lastStableOffset()) : end;
  }

  private ListOffsetsPartitionResponse listOffset(OffsetQuery query) {
    String topic = query.topic();
    ListOffsetsPartition requested = query.partition();
    if (query.version() < firstVersionOf(requested.timestamp())) {
      return failed(requested, Errors.UNSUPPORTED_VERSION);
    }
    PartitionReplica partition = replicaFor(query);
    if (partition == null) {
      return failed(
          requested,
          partitions.missing(topic, requested.partitionIndex(), requested.currentLeaderEpoch()));
    }
    Errors epochError = partition.checkEpoch(requested.currentLeaderEpoch());
    if (epochError != Errors.NONE) {
      return failed(requested, epochError);
    }
    try {
      TimestampedOffset found =
          offset(partition, requested.timestamp(), endOffsetFor(partition, query));
      return respond(query, found, checkEndKnown(partition, query, found));
    } catch (UnknownTimestampException e) {
      return failed(requested, Errors.UNSUPPORTED_VERSION);
    } catch (IOException e) {
      partition
          .log()
          .status()
          .failureLog()
          .warn("Offset lookup for timestamp " + requested.timestamp(), e);
      return failed(requested, Errors.KAFKA_STORAGE_ERROR);
    }
  }

  /**
   * A new leader's high watermark may be below an offset that clients have already seen. Until it
   * catches up, a result that depends on the end of the log may be wrong (KIP-207).
   */
  private static Errors checkEndKnown(
      PartitionReplica partition, OffsetQuery query, TimestampedOffset found) {
    boolean atTheEnd = dependsOnEnd(query, found);
    return query.isFromClient() && atTheEnd && partition instanceof PartitionLeader leader
        ? leader.checkLatestOffset()
        : Errors.NONE;
  }

  private static boolean dependsOnEnd(OffsetQuery query, TimestampedOffset found) {
    long timestamp = query.partition().timestamp();
    return timestamp == ListOffsetsRequest.LATEST_TIMESTAMP
        || timestamp == ListOffsetsRequest.MAX_TIMESTAMP
        || found.offset() == NO_OFFSET;
  }

  private static int firstVersionOf(long timestamp) {
    if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
      return 7;
    } else if (timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
      return 8;
    } else if (timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
      return 9;
    } else if (timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
      return 11;
    }
    return 0;
  }

  private static TimestampedOffset offset(PartitionReplica partition, long timestamp, long limit)
      throws IOException, UnknownTimestampException {
    PartitionLog log = partition.log();
    if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
      return new TimestampedOffset(NO_TIMESTAMP, limit, partition.recordEpochAt(limit));
    } else if (timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP
        || timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
      long start = log.logStartOffset();
      return new TimestampedOffset(NO_TIMESTAMP, start, log.epochs().epochForOffset(start));
    } else if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
      return orNone(log.lookups().maxTimestamp(limit));
    } else if (timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP
        || timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
      return orNone(null);
    } else if (timestamp < 0) {
      throw new UnknownTimestampException();
    }
    return orNone(log.lookups().offsetForTimestamp(timestamp, limit));
  }

  private static TimestampedOffset orNone(@Nullable TimestampedOffset found) {
    return found == null ? new TimestampedOffset(NO_TIMESTAMP, NO_OFFSET, -1) : found;
  }

  private static ListOffsetsPartitionResponse respond(
      OffsetQuery query, TimestampedOffset found, Errors endCheck) {
    ListOffsetsPartition requested = query.partition();
    if (endCheck != Errors.NONE) {
      return failed(
          requested,
          query.version() < FIRST_VERSION_WITH_NOT_AVAILABLE
              ? LEGACY_OFFSET_NOT_AVAILABLE
              : endCheck);
    }
    return new ListOffsetsPartitionResponse()
        .setPartitionIndex(requested.partitionIndex())
        .setTimestamp(found.timestampMs())
        .setOffset(found.offset())
        .setLeaderEpoch(query.version() < FIRST_VERSION_WITH_EPOCH ? -1 : found.leaderEpoch());
  }

  private static ListOffsetsPartitionResponse failed(ListOffsetsPartition requested, Errors error) {
    return new ListOffsetsPartitionResponse()
        .setPartitionIndex(requested.partitionIndex())
        .setErrorCode(error.code())
        .setTimestamp(NO_TIMESTAMP)
        .setOffset(NO_OFFSET);
  }

  /** A negative timestamp that has no defined meaning. */
  private static final class UnknownTimestampException extends Exception {
    private static final long serialVersionUID = 1L;
  }
}
