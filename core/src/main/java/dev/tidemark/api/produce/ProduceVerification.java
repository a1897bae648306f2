package dev.tidemark.api.produce;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.TransactionalWrite;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.transaction.TransactionVerifier.Mode;
import dev.tidemark.transaction.WriteVerifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Verifies, in one call to the coordinator, all partitions in which a Produce request would start a
 * transaction.
 */
final class ProduceVerification {
  /**
   * The lower bound of the verification timeout. Kafka applies no timeout here, so a client with a
   * very short request timeout must still succeed.
   */
  private static final long MIN_TIMEOUT_MS = 1_000;

  private final String transactionalId;
  private final Mode mode;
  private final PartitionRouter router;
  private final DelayedProduce response;
  private final Map<TopicPartition, TransactionGuard> guards = new LinkedHashMap<>();
  private final List<TopicPartition> transactional = new ArrayList<>();
  private int pendingGuards;
  private Function<TopicPartition, Errors> verdicts = partition -> Errors.NONE;
  private long producerId = -1;
  private short producerEpoch;
  private Timers.@Nullable Timer timeout;

  /** Set while the coordinator's response is awaited. */
  private @Nullable Runnable onVerdicts;

  ProduceVerification(
      String transactionalId, short version, PartitionRouter router, DelayedProduce response) {
    this.response = response;
    this.transactionalId = transactionalId;
    this.mode = Mode.ofProduce(version);
    this.router = router;
  }

  /** Adds one partition of the request. Malformed records are left to the append's validation. */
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
    transactional.add(partition);
  }

  /**
   * Returns false if there is nothing to wait for; otherwise {@code done} runs in a later event.
   */
  boolean start(WriteVerifier verifier, Runnable done, Consumer<RuntimeException> onFailure) {
    pendingGuards = transactional.size() + 1; // one extra, for the end of the loop
    for (TopicPartition partition : transactional) {
      router.guardTransaction(
          partition,
          producerId,
          producerEpoch,
          guard -> {
            guard.ifPresent(present -> guards.put(partition, present));
            if (--pendingGuards == 0 && !verify(verifier, done)) {
              done.run();
            }
          },
          onFailure);
    }
    return --pendingGuards > 0 || verify(verifier, done);
  }

  private boolean verify(WriteVerifier verifier, Runnable done) {
    if (guards.isEmpty()) {
      return false;
    }
    timeout = response.afterTimeout(MIN_TIMEOUT_MS, this::abort);
    onVerdicts = done; // last, so that an abort after an exception finds either both or neither
    verifier.verify(
        transactionalId,
        producerId,
        producerEpoch,
        guards.keySet(),
        mode,
        results -> {
          Probe.TXN_VERIFIED.reached();
          finish(results);
        });
    return true;
  }

  /**
   * Stops waiting for the coordinator, and fails the unverified partitions with an error that every
   * producer retries.
   */
  void abort() {
    finish(partition -> Errors.NOT_ENOUGH_REPLICAS);
  }

  private void finish(Function<TopicPartition, Errors> results) {
    Runnable done = onVerdicts;
    if (done != null) {
      onVerdicts = null;
      requireNonNull(timeout).cancel();
      verdicts = results;
      done.run();
    }
  }

  TransactionalWrite resultFor(TopicPartition partition) {
    TransactionGuard guard = guards.get(partition);
    return new TransactionalWrite(
        guard, guard == null ? Errors.NONE : verdicts.apply(partition), mode == Mode.ADD);
  }
}
