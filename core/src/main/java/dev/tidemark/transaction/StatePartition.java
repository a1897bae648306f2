package dev.tidemark.transaction;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.replica.PartitionLeader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transactional ids of one partition of {@code __transaction_state}, during one period of
 * leadership. Loads the ids, aborts transactions that time out, and expires unused ids.
 */
final class StatePartition {
  private static final Logger LOG = LoggerFactory.getLogger(StatePartition.class);

  /** Keeps a batch of tombstones below the default {@code max.message.bytes}. */
  private static final int TOMBSTONE_BATCH_CHARS = 128 << 10;

  private static final int TOMBSTONE_OVERHEAD_CHARS = 16;

  private final CoordinatorContext context;
  private final StateLog log;
  private final Map<String, TransactionalId> ids = new LinkedHashMap<>();

  /** When each open transaction times out, on the monotonic clock. */
  private final Map<TransactionalId, Long> deadlinesMs = new LinkedHashMap<>();

  private boolean loaded;

  StatePartition(PartitionLeader leader, CoordinatorContext context) {
    this.context = context;
    this.log = new StateLog(leader, context.shard(), this::resign);
    log.load(this::replay, this::onLoaded);
  }

  CoordinatorContext context() {
    return context;
  }

  StateLog log() {
    return log;
  }

  /** The error for requests while the partition is unavailable, or {@code NONE}. */
  Errors availability() {
    if (log.isStopped()) {
      return Errors.NOT_COORDINATOR;
    }
    return loaded ? Errors.NONE : Errors.COORDINATOR_LOAD_IN_PROGRESS;
  }

  private void replay(String name, @Nullable TransactionRecord record) {
    TransactionalId id = ids.get(name);
    if (record != null) {
      (id == null ? add(name) : id).load(record);
    } else if (id != null) {
      remove(id);
    }
  }

  private void onLoaded() {
    loaded = true;
    if (ids.values().stream().anyMatch(TransactionalId::isBusy)) {
      Probe.TXN_DECISION_INHERITED.reached();
    }
    List.copyOf(ids.values()).forEach(TransactionalId::resume);
    abortOnMirrors();
  }

  private TransactionalId add(String name) {
    TransactionalId id = new TransactionalId(name, this);
    ids.put(name, id);
    context.heap().add(name);
    return id;
  }

  void remove(TransactionalId id) {
    if (ids.remove(id.name(), id)) {
      context.heap().remove(id.name());
    }
  }

  void submit(String name, Operation operation) {
    TransactionalId id = ids.get(name);
    if (id != null) {
      id.submit(operation);
    } else if (operation.decide(null, 0) instanceof Transition.Respond unknown) {
      operation.fail(unknown.error());
    } else if (context.heap().admit(name, operation.client())) {
      add(name).submit(operation);
    } else {
      operation.fail(Errors.COORDINATOR_NOT_AVAILABLE);
    }
  }

  @Nullable TransactionRecord find(String name) {
    TransactionalId id = ids.get(name);
    return id == null ? null : id.record();
  }

  void forEach(BiConsumer<String, TransactionRecord> action) {
    for (TransactionalId id : ids.values()) {
      TransactionRecord record = id.record();
      if (record != null) {
        action.accept(id.name(), record);
      }
    }
  }

  /**
   * Sets the deadline of an open transaction, or clears it once the transaction has ended. The
   * deadline is at most one timeout from now, even if this broker's wall clock is behind the clock
   * that recorded the start.
   */
  void trackTimeout(TransactionalId id, TransactionRecord record) {
    if (record.isOngoing()) {
      long ageMs = Math.max(0, context.clock().expiryMs() - record.startMs());
      deadlinesMs.putIfAbsent(id, context.clock().monotonicMs() + record.timeoutMs() - ageMs);
    } else {
      deadlinesMs.remove(id);
    }
  }

  void abortTimedOut() {
    long nowMs = context.clock().monotonicMs();
    for (Map.Entry<TransactionalId, Long> open : List.copyOf(deadlinesMs.entrySet())) {
      TransactionalId id = open.getKey();
      if (open.getValue() < nowMs) {
        Probe.TXN_TIMES_OUT.reached();
        TransactionRecord record = requireNonNull(id.record());
        id.submit(
            new Operation(
                TransactionRules.timeOut(record, context.bumpsEpochs()),
                (error, after) -> logTimeout(id, record, after)));
      }
    }
  }

  /**
   * Aborts the open transactions that include a mirror. The other cluster's promotion has aborted
   * or lost their records there, so they must not commit their other records.
   */
  void abortOnMirrors() {
    for (TransactionalId id : List.copyOf(deadlinesMs.keySet())) {
      TransactionRecord open = requireNonNull(id.record());
      if (open.partitions().stream()
          .map(TopicPartition::topic)
          .distinct()
          .anyMatch(topic -> LinkConfig.ofTopic(context.view().image(), topic).isMirror())) {
        LOG.info(
            "Aborting the transaction of producer {} ({}): it includes a mirror",
            open.producer().id(),
            id.name());
        id.submit(
            new Operation(
                TransactionRules.timeOut(open, context.bumpsEpochs()), (error, after) -> {}));
      }
    }
  }

  private static void logTimeout(
      TransactionalId id, TransactionRecord open, @Nullable TransactionRecord after) {
    if (after != null && after.isPrepared()) {
      LOG.info(
          "Aborting the transaction of producer {} ({}): it exceeded its transaction.timeout.ms of {}",
          open.producer().id(),
          id.name(),
          open.timeoutMs());
    }
  }

  /**
   * Writes tombstones for expired ids, without waiting for their commit. If a failover loses the
   * tombstones, the next coordinator expires the same ids again.
   */
  void expireIds() {
    if (availability() != Errors.NONE) {
      return;
    }
    long nowMs = context.clock().expiryMs();
    List<TransactionalId> expired = new ArrayList<>();
    int chars = 0;
    for (TransactionalId id : ids.values()) {
      TransactionRecord record = id.record();
      if (record != null
          && !id.isBusy()
          && !record.isOngoing()
          && nowMs - record.updateMs() >= context.config().idExpirationMs()) {
        expired.add(id);
        chars += id.name().length() + TOMBSTONE_OVERHEAD_CHARS;
        if (chars >= TOMBSTONE_BATCH_CHARS) {
          break;
        }
      }
    }
    List<String> names = expired.stream().map(TransactionalId::name).toList();
    if (!names.isEmpty()
        && !log.awaitRoll(this::expireIds)
        && log.append(TransactionLogFormat.tombstones(names, nowMs)) == Errors.NONE) {
      expired.forEach(this::remove);
      context.shard().execute(this::expireIds);
    }
  }

  private void resign() {
    deadlinesMs.clear();
    for (TransactionalId id : List.copyOf(ids.values())) {
      remove(id);
      id.resign();
    }
  }
}
