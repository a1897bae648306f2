package dev.tidemark.partition.request;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.ClientBatch;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.TransactionChecks;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.field.ExpectedEnd;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.RestoreAppends;
import dev.tidemark.replica.WaitingAcknowledgement;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The append of one batch, on the shard that owns its partition: validates the batch, appends it to
 * the leader and waits for the acknowledgement. A batch that is expensive to decompress is
 * validated in the background, and one that needs a new segment waits for the roll.
 */
final class PartitionAppend implements WaitingAcknowledgement {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionAppend.class);

  /** A single queue, so that only one batch at a time is validated in the background. */
  private static final String VALIDATION = "validation";

  /** Errors for which Kafka does not report the log start offset. */
  private static final Set<Errors> WITHOUT_LOG_START =
      EnumSet.of(Errors.CORRUPT_MESSAGE, Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE);

  private final Shard shard;
  private final Partitions partitions;
  private final RejectedSequences sequences;
  private final FirstAppends firstAppends;
  private final ProduceBatch batch;
  private final AppendListener listener;
  private final PartitionProduceResponse result;
  private final int recordsAt;
  private Runnable ifUnacknowledged = () -> {};
  private boolean awaitsAck;
  private boolean isFlushing;
  private boolean isWaiting;
  private boolean reported;

  PartitionAppend(
      Shard shard,
      Partitions partitions,
      RejectedSequences sequences,
      FirstAppends firstAppends,
      ProduceBatch batch,
      AppendListener listener) {
    this.shard = shard;
    this.partitions = partitions;
    this.sequences = sequences;
    this.firstAppends = firstAppends;
    this.batch = batch;
    this.listener = listener;
    this.result = new PartitionProduceResponse().setIndex(batch.partition());
    this.recordsAt = batch.records() == null ? 0 : batch.records().position();
  }

  void start() {
    Failures.runOrUndo(
        () -> {
          if (awaitProof() || !checkAndAppend()) {
            return;
          }
          if (isFlushing && firstAppends.endsEvent()) {
            shard.execute(this::report); // the request's next batch waits for this result
          } else {
            report();
          }
        },
        this::rememberRejection);
  }

  private boolean awaitProof() {
    if (batch.topic() == null || partitions.mayServe()) {
      return false;
    }
    partitions.applyDeferredRole(batch.topic(), batch.partition());
    PartitionLeader leader = partitions.find(batch.topic(), batch.partition());
    isWaiting =
        leader != null
            && partitions
                .proofs()
                .awaitProof(
                    leader,
                    LeaderProofs.Round.RECENT,
                    isProven -> resume(() -> isWaiting = !checkAndAppend()));
    return isWaiting;
  }

  /** Returns false if the append continues in a later event. */
  private boolean checkAndAppend() {
    PartitionLeader leader = findLeader();
    ByteBuffer records = batch.records();
    TransactionalWrite transaction = batch.transaction();
    if (leader == null) {
      partitions.stats().countProduce(false);
    } else if (records == null) {
      leader.countProduce(false);
      fail(Errors.INVALID_RECORD, "the request holds no records for this partition");
    } else if (batch.options().restoreId() != null) {
      restore(leader, batch.options().restoreId(), records);
      return !isWaiting;
    } else if (!batch.options().allowsZstd() && ReceivedRequest.isZstd(records)) {
      leader.countProduce(false);
      fail(
          Errors.UNSUPPORTED_COMPRESSION_TYPE,
          "zstd needs version 7 of Produce: consumers as old as this client could not read it");
    } else if (transaction != null && transaction.verification() != Errors.NONE) {
      leader.countProduce(false);
      failBeforeRetry(transaction.verification(), verificationMessage(transaction.verification()));
    } else {
      return validateAndAppend(leader, records);
    }
    return true;
  }

  private static String verificationMessage(Errors error) {
    return switch (error) {
      case INVALID_TXN_STATE, TRANSACTION_ABORTABLE ->
          "The partition was not added to the transaction.";
      case NOT_ENOUGH_REPLICAS ->
          "The transaction coordinator is not available to verify the partition. Retry.";
      default -> error.message();
    };
  }

  /** Returns null, with the error set, if the client cannot write to the partition here. */
  private @Nullable PartitionLeader findLeader() {
    String topic = batch.topic();
    int index = batch.partition();
    if (topic == null) {
      failBeforeRetry(Errors.UNKNOWN_TOPIC_ID, "no topic has the id " + batch.topicId());
      return null;
    }
    if (batch.repeated()) {
      fail(Errors.INVALID_REQUEST, "the request names this partition more than once");
      return null;
    }
    PartitionLeader leader = serving(topic, index);
    if (leader == null) {
      partitions.applyDeferredRole(topic, index);
      leader = serving(topic, index);
    }
    if (leader == null || leader.isStopped()) {
      failBeforeRetry(partitions.missing(topic, index), partitions.missingReason(topic, index));
      return null;
    }
    if (Topic.isInternal(topic) && !batch.options().allowsInternalTopics()) {
      fail(Errors.INVALID_TOPIC_EXCEPTION, "clients may not write to " + topic);
      return null;
    }
    return leader;
  }

  private @Nullable PartitionLeader serving(String topic, int index) {
    return Uuid.ZERO_UUID.equals(batch.topicId())
        ? partitions.serving(topic, index)
        : partitions.serving(batch.topicId(), index);
  }

  /** Returns false if the append continues after work in the background. */
  private boolean validateAndAppend(PartitionLeader leader, ByteBuffer records) {
    AppendRejectedException outOfOrder =
        sequences.checkOrder(batch.topicKey(), batch.partition(), records, recordsAt, leader);
    if (outOfOrder != null) {
      onRejected(leader, outOfOrder);
      return !isWaiting;
    }
    ClientBatch parsed = leader.log().clientBatch(records);
    try {
      if (!leader.log().validateIfSmall(parsed, batch.options().onShard())) {
        validateInBackground(leader, parsed);
        return false;
      }
      append(leader, parsed);
    } catch (AppendRejectedException rejection) {
      onRejected(leader, rejection);
    }
    return !isWaiting;
  }

  private record Validation(@Nullable AppendRejectedException rejection) {}

  private void validateInBackground(PartitionLeader leader, ClientBatch parsed) {
    long wallMs = shard.inApplicationTime().clock().wallMs();
    shard
        .background()
        .run(
            VALIDATION,
            () -> validate(parsed, wallMs),
            Reply.<Validation>of(
                    validation -> onValidated(leader, parsed, validation),
                    failure -> onValidationFailed(leader, failure))
                .via(this::resume));
  }

  private Validation validate(ClientBatch parsed, long wallMs) {
    try {
      parsed.validate(batch.options().inBackground(), wallMs);
      return new Validation(null);
    } catch (AppendRejectedException rejection) {
      return new Validation(rejection);
    }
  }

  /** Continues after work in the background, unless the client has disconnected. */
  private void resume(Runnable next) {
    boolean wasWaiting = isWaiting;
    isWaiting = false;
    boolean reportsNow =
        Failures.containAndGet(
            () -> {
              if (listener.isCancelled()) {
                fail(Errors.NETWORK_EXCEPTION, "the client has disconnected");
              } else {
                next.run();
              }
              if (wasWaiting && !isWaiting && listener.startsFurtherAppends()) {
                // The result resumes this connection, which must not overtake the other waiters.
                shard.execute(this::report);
                return false;
              }
              return !isWaiting;
            },
            e -> {
              rememberRejection();
              listener.onFailure(e);
              return false;
            });
    if (reportsNow) {
      report();
    }
  }

  private void onValidationFailed(PartitionLeader leader, Throwable failure) {
    LOG.error("Failed to validate a batch for {}", leader.log().id(), failure);
    leader.countProduce(false);
    failBeforeRetry(Errors.UNKNOWN_SERVER_ERROR, "the batch could not be validated");
  }

  private void onValidated(PartitionLeader leader, ClientBatch parsed, Validation validation) {
    if (validation.rejection() != null) {
      onRejected(leader, validation.rejection());
    } else {
      appendIfLeader(leader, parsed);
    }
  }

  private void appendIfLeader(PartitionLeader leader, ClientBatch parsed) {
    if (leader.isStopped()) {
      leader.countProduce(false);
      failBeforeRetry(
          Errors.NOT_LEADER_OR_FOLLOWER, leader.log().id() + " is no longer served by this broker");
    } else {
      append(leader, parsed);
    }
  }

  private void append(PartitionLeader leader, ClientBatch valid) {
    try {
      BatchHeader header = new BatchHeader().wrap(requireNonNull(batch.records()), recordsAt);
      checkTransaction(leader, header);
      checkCondition(leader);
      if (header.hasProducerId()) {
        partitions.producerLimit().admit(leader.log(), header.producerId());
      }
      AppendResult appended =
          batch.options().waitsForIsr() ? leader.appendWithAcksAll(valid) : leader.append(valid);
      listener.onMayBeWritten();
      isFlushing = leader.log().syncs().isFlushing();
      result
          .setBaseOffset(appended.baseOffset())
          .setLogAppendTimeMs(appended.logAppendTimeMs())
          .setLogStartOffset(partitions.clientLog(leader).startOffset());
      leader.countProduce(true);
      Object topic = batch.topicKey();
      sequences.onAppended(topic, batch.partition(), batch.records(), recordsAt);
      ifUnacknowledged =
          sequences.ifUnacknowledged(topic, batch.partition(), batch.records(), recordsAt);
      awaitAck(leader, appended.lastOffset() + 1);
    } catch (SegmentRollingException e) {
      leader.log().rolls().afterRoll(() -> resume(() -> appendIfLeader(leader, valid)));
      isWaiting = true;
    } catch (AppendRejectedException rejection) {
      onRejected(leader, rejection);
    } catch (IOException e) {
      listener.onMayBeWritten(); // recovery keeps a batch that reached the file whole
      leader.countProduce(false);
      failBeforeRetry(Errors.KAFKA_STORAGE_ERROR, "the write failed: " + e.getMessage());
    }
  }

  private void restore(PartitionLeader leader, String restoreId, ByteBuffer records) {
    try {
      RestoreAppends.append(leader, restoreId, records);
      leader.countProduce(true);
      result.setBaseOffset(leader.log().logEndOffset());
      awaitAck(leader, leader.log().logEndOffset());
    } catch (SegmentRollingException e) {
      leader.log().rolls().afterRoll(() -> resume(() -> isWaiting = !checkAndAppend()));
      isWaiting = true;
    } catch (AppendRejectedException rejection) {
      onRejected(leader, rejection);
    } catch (IOException e) {
      leader.countProduce(false);
      fail(Errors.KAFKA_STORAGE_ERROR, "the write failed: " + e.getMessage());
    }
  }

  /** Runs in the append's own event, since the log may have grown during a validation or a roll. */
  private void checkCondition(PartitionLeader leader) throws AppendRejectedException {
    ExpectedEnd expected = batch.options().expectedEnd();
    PartitionLog log = leader.log();
    if (expected == null && partitions.isReservedForRegistry(log.id().topic())) {
      throw new AppendRejectedException(
          Errors.POLICY_VIOLATION,
          "The built-in schema registry writes %s. To give it to another registry, set its config %s=false."
              .formatted(SchemasTopic.NAME, SchemasTopic.MANAGED));
    }
    if (expected != null
        && !expected.equals(new ExpectedEnd(leader.leaderEpoch(), log.logEndOffset()))) {
      throw new AppendRejectedException(
          ExpectedEnd.MISMATCH, log.id() + " has another end offset or leader epoch.");
    }
  }

  private void checkTransaction(PartitionLeader leader, BatchHeader header)
      throws AppendRejectedException {
    if (!header.isTransactional()) {
      return;
    }
    TransactionalWrite transaction = batch.transaction();
    if (transaction == null) {
      throw new AppendRejectedException(
          Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          "The batch is transactional, but the request has no transactional id.");
    }
    TransactionChecks.checkBatch(leader.log(), header, transaction.guard(), transaction.version2());
  }

  /**
   * acks=all waits for the high watermark; acks=1 under the lease only for the sync that a topic
   * may require.
   */
  private void awaitAck(PartitionLeader leader, long endOffsetExclusive) {
    awaitsAck = batch.options().expectsResponse();
    if (batch.options().waitsForIsr()) {
      leader.whenCommitted(endOffsetExclusive, this);
    } else if (awaitsAck) {
      partitions.proofs().whenStored(leader, endOffsetExclusive, batch.options().usesLease(), this);
    }
  }

  @Override
  public void onAcknowledged(Errors error) {
    awaitsAck = false;
    if (error != Errors.NONE) {
      ifUnacknowledged.run();
    }
    if (reported) {
      listener.onAcknowledged(error);
    } else if (error != Errors.NONE) {
      result.setErrorCode(error.code()).setBaseOffset(-1);
    }
  }

  private void report() {
    reported = true;
    listener.onResult(result, awaitsAck);
  }

  /**
   * A sequence error can be fatal to a producer, and a deposed leader sees a gap wherever its
   * successor took the previous batch. So without the lease, that error needs a new replica round.
   */
  private void onRejected(PartitionLeader leader, AppendRejectedException rejection) {
    if (rejection.error() != Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      reject(leader, rejection);
      return;
    }
    rememberRejection();
    Consumer<Boolean> respond =
        isProven -> reject(leader, isProven ? rejection : notLeader(leader));
    LeaderProofs proofs = partitions.proofs();
    isWaiting =
        proofs.awaitProof(
            leader, LeaderProofs.Round.NEW, isProven -> resume(() -> respond.accept(isProven)));
    if (!isWaiting) {
      respond.accept(proofs.mayServe(leader));
    }
  }

  private static AppendRejectedException notLeader(PartitionLeader leader) {
    return new AppendRejectedException(
        Errors.NOT_LEADER_OR_FOLLOWER, leader.log().id() + " is no longer served by this broker");
  }

  private void reject(PartitionLeader leader, AppendRejectedException rejection) {
    leader.countProduce(false);
    if (rejection.error() == Errors.DUPLICATE_SEQUENCE_NUMBER) {
      // Clients treat this error as success: no retry follows, and it must wait for the
      // acknowledgement. The batch's offset is no longer known, so wait for the whole log.
      fail(rejection.error(), rejection.getMessage());
      awaitAck(leader, leader.log().logEndOffset());
    } else {
      failBeforeRetry(rejection.error(), rejection.getMessage());
    }
    if (!WITHOUT_LOG_START.contains(rejection.error())) {
      result.setLogStartOffset(partitions.clientLog(leader).startOffset());
    }
    for (AppendRejectedException.RecordError error : rejection.recordErrors()) {
      result
          .recordErrors()
          .add(
              new BatchIndexAndErrorMessage()
                  .setBatchIndex(error.batchIndex())
                  .setBatchIndexErrorMessage(error.message()));
    }
  }

  /**
   * Fails a batch that the producer may send again, and records the rejection so that the
   * producer's later batches cannot overtake the retry.
   */
  private void failBeforeRetry(Errors error, @Nullable String message) {
    rememberRejection();
    fail(error, message);
  }

  private void rememberRejection() {
    sequences.onRejected(batch.topicKey(), batch.partition(), batch.records(), recordsAt);
  }

  private void fail(Errors error, @Nullable String message) {
    result
        .setErrorCode(error.code())
        .setErrorMessage(message)
        .setBaseOffset(-1)
        .setLogAppendTimeMs(-1)
        .setLogStartOffset(-1);
  }
}
