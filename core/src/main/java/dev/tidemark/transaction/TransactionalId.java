package dev.tidemark.transaction;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the requests of one transactional id, one at a time.
 *
 * <p>An appended record stays pending until it commits or the leadership ends, even if its request
 * has timed out. So the state in memory never disagrees with the log. Requests that arrive while a
 * record is pending, or while markers are being written, wait here in order, so that clients need
 * not retry after a backoff. The exception is a request that shares a response with other ids: it
 * fails at once, and its sender retries it ({@link ConcurrentRetry}).
 */
final class TransactionalId {
  private static final long COMMIT_TIMEOUT_MS = 5_000;

  /** How long a slow partition of the transaction log may delay the results of other ids. */
  private static final long SHARED_COMMIT_WAIT_MS = 20;

  private static final long COMPLETION_BACKOFF_MS = 100;
  private static final int MAX_WAITING = 1_000;

  private final String name;
  private final StatePartition partition;
  private @Nullable TransactionRecord record;
  private @Nullable Operation running;
  // Null unless requests are waiting, since most ids are idle.
  private @Nullable ArrayDeque<Operation> waiting;

  TransactionalId(String name, StatePartition partition) {
    this.name = name;
    this.partition = partition;
  }

  String name() {
    return name;
  }

  /** The state that requests see; null until the first InitProducerId has committed. */
  @Nullable TransactionRecord record() {
    return record;
  }

  void load(TransactionRecord loaded) {
    record = loaded;
  }

  boolean isBusy() {
    return running != null || (record != null && record.isPrepared());
  }

  void submit(Operation operation) {
    if (waiting == null && !isBusy()) {
      runOrReload(operation);
      proceed();
    } else if (operation.sharesResponse() || (waiting != null && waiting.size() >= MAX_WAITING)) {
      operation.fail(Errors.CONCURRENT_TRANSACTIONS);
    } else {
      queue(operation).addLast(operation);
    }
  }

  /**
   * An exception here fails only the request, so nothing else would end an operation that it has
   * left half started. The id would then stay busy.
   */
  private void runOrReload(Operation operation) {
    Failures.change(
        () -> run(operation),
        e -> {
          if (running != null) {
            partition.log().failUnexpectedly(e);
          }
        });
  }

  private ArrayDeque<Operation> queue(Operation operation) {
    ArrayDeque<Operation> queue = waiting == null ? new ArrayDeque<>(2) : waiting;
    waiting = queue;
    operation.waitUntil(
        schedule(
            context().config().concurrentWaitMs(),
            () -> {
              queue.remove(operation);
              operation.fail(Errors.CONCURRENT_TRANSACTIONS);
            }));
    return queue;
  }

  private void proceed() {
    while (waiting != null && !isBusy()) {
      Operation next = waiting.poll();
      if (next == null) {
        waiting = null;
      } else {
        run(next);
      }
    }
    if (record == null && !isBusy()) {
      partition.remove(this);
    }
  }

  private void run(Operation operation) {
    // Without a proof, a new coordinator may already have ended the transaction that still looks
    // open here.
    if (partition.log().isStopped() || !context().proofs().mayServe(partition.log().leader())) {
      operation.fail(Errors.NOT_COORDINATOR);
      return;
    }
    if (partition.log().awaitRoll(() -> runAgain(operation))) {
      startOperation(operation);
      return;
    }
    Transition transition = operation.decide(record, context().clock().wallMs());
    operation.offerProducerId(ProducerIdentity.NONE);
    switch (transition) {
      case Transition.Respond respond -> operation.complete(respond.error(), record);
      case Transition.Write write ->
          write(operation, write.next(), () -> operation.complete(Errors.NONE, write.next()));
      case Transition.AbortFirst first -> {
        Probe.TXN_ABORTED_BY_INIT.reached();
        write(operation, first.abort(), () -> decideAgain(operation));
      }
      default -> allocateProducerId(operation);
    }
  }

  private void startOperation(Operation operation) {
    running = operation;
    operation.waitUntil(
        operation.sharesResponse()
            ? schedule(SHARED_COMMIT_WAIT_MS, () -> operation.fail(Errors.CONCURRENT_TRANSACTIONS))
            : schedule(COMMIT_TIMEOUT_MS, () -> operation.fail(Errors.COORDINATOR_NOT_AVAILABLE)));
  }

  private void decideAgain(Operation operation) {
    if (!operation.isDone()) {
      queue(operation).addFirst(operation);
    }
  }

  private void write(Operation operation, TransactionRecord next, Runnable whenCommitted) {
    ByteBuffer batch =
        Failures.tryGet(
            () -> encode(next),
            e -> {
              operation.fail(Errors.UNKNOWN_SERVER_ERROR);
              context()
                  .shard()
                  .execute(() -> {
                    throw new ContainedException(
                        "a request to the transaction coordinator fails", e);
                  });
              return null;
            });
    if (batch == null) {
      return;
    }
    Errors error = partition.log().append(batch);
    if (error != Errors.NONE) {
      operation.fail(error);
      return;
    }
    Probe step = next.isOngoing() ? Probe.TXN_PARTITIONS_APPENDED : Probe.TXN_INIT_APPENDED;
    (next.isPrepared() ? Probe.TXN_DECISION_APPENDED : step).reached();
    startOperation(operation);
    partition
        .log()
        .whenCommitted(() -> {
          running = null;
          record = next;
          whenCommitted.run();
          resume();
        });
  }

  private ByteBuffer encode(TransactionRecord next) {
    boolean flexible = context().writesFlexibleRecords();
    return TransactionLogFormat.batch(name, next, flexible, context().clock().wallMs());
  }

  private void allocateProducerId(Operation operation) {
    startOperation(operation);
    context()
        .producerIds()
        .next(
            Reply.of(
                id -> {
                  operation.offerProducerId(id);
                  context().shard().execute(() -> runAgain(operation));
                },
                cause -> {
                  operation.fail(Errors.COORDINATOR_LOAD_IN_PROGRESS);
                  context().shard().execute(() -> runAgain(operation));
                }));
  }

  private void runAgain(Operation operation) {
    running = null;
    if (!operation.isDone()) {
      run(operation);
    }
    proceed();
  }

  /**
   * Continues from the last committed record, which this or an earlier coordinator wrote: sends its
   * markers if it is a decision, and otherwise runs the waiting requests.
   */
  void resume() {
    TransactionRecord current = requireNonNull(record);
    partition.trackTimeout(this, current);
    if (current.isPrepared()) {
      Probe.TXN_DECISION_COMMITTED.reached();
      context().markers().send(current, partition.log(), () -> complete(current));
    } else {
      proceed();
    }
  }

  /**
   * Appends the completion record without waiting for its commit. If the record is lost, the next
   * coordinator sends the markers again. That is harmless: a later transaction can start only by
   * committing a later record, which commits this one too.
   */
  private void complete(TransactionRecord prepared) {
    if (partition.log().awaitRoll(() -> complete(prepared))) {
      return;
    }
    TransactionRecord completed = prepared.completed(context().clock().wallMs());
    if (partition.log().append(encode(completed)) == Errors.NONE) {
      Probe.TXN_COMPLETED.reached();
      record = completed;
      proceed();
    } else if (!partition.log().isStopped()) {
      schedule(COMPLETION_BACKOFF_MS, () -> complete(prepared));
    }
  }

  /** Fails all requests, because this broker is no longer the coordinator. */
  void resign() {
    if (running != null) {
      running.fail(Errors.NOT_COORDINATOR);
    }
    while (waiting != null && !waiting.isEmpty()) {
      waiting.remove().fail(Errors.NOT_COORDINATOR);
    }
  }

  private Timers.Timer schedule(long delayMs, Runnable task) {
    return context().shard().timers().schedule(delayMs, task);
  }

  private CoordinatorContext context() {
    return partition.context();
  }
}
