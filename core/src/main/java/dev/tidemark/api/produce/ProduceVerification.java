package dev.tidemark.api.produce;

import dev.tidemark.env.Probe;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.partition.PartitionRouter;
import dev.tidemark.partition.TransactionalWrite;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.transaction.TransactionVerifier;
import dev.tidemark.transaction.TransactionVerifier.Mode;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Verifies, with one call to the coordinator, all partitions in which a Produce request would begin
 * a transaction.
 */
final class ProduceVerification {
  private final String transactionalId;
  private final Mode mode;
  private final PartitionRouter router;
  private final Map<TopicPartition, TransactionGuard> guards = new LinkedHashMap<>();
  private Function<TopicPartition, Errors> verdicts = partition -> Errors.NONE;
  private long producerId = -1;
  private short producerEpoch;

  ProduceVerification(String transactionalId, short version, PartitionRouter router) {
    this.transactionalId = transactionalId;
    this.mode = Mode.ofProduce(version);
    this.router = router;
  }

  /** Notes one partition of the request. Malformed records are left to the append's validation. */
  void add(TopicPartition partition, @Nullable ByteBuffer records) {
    if (records == null || records.remaining() < BatchHeader.SIZE) {
      return;
    }
    BatchHeader batch = new BatchHeader().wrap(records, records.position());
    if (batch.magic() != BatchHeader.MAGIC_V2
        || !batch.isTransactional()
        || !batch.hasProducerId()) {
      return;
    }
    if (producerId >= 0
        && (batch.producerId() != producerId || batch.producerEpoch() != producerEpoch)) {
      throw Errors.INVALID_PRODUCER_ID_MAPPING.exception(
          "A request's transactional batches must have the same producer id and epoch.");
    }
    producerId = batch.producerId();
    producerEpoch = batch.producerEpoch();
    TransactionGuard guard = router.guardTransaction(partition, producerId, producerEpoch);
    if (guard != null) {
      guards.put(partition, guard);
    }
  }

  /** Returns false if there is nothing to verify; otherwise {@code done} runs in a later event. */
  boolean start(TransactionVerifier verifier, Runnable done) {
    if (guards.isEmpty()) {
      return false;
    }
    verifier.verify(
        transactionalId,
        producerId,
        producerEpoch,
        guards.keySet(),
        mode,
        results -> {
          Probe.TXN_VERIFIED.reached();
          verdicts = results;
          done.run();
        });
    return true;
  }

  TransactionalWrite resultFor(TopicPartition partition) {
    TransactionGuard guard = guards.get(partition);
    return new TransactionalWrite(
        guard, guard == null ? Errors.NONE : verdicts.apply(partition), mode == Mode.ADD);
  }
}
