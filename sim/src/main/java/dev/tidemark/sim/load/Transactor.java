package dev.tidemark.sim.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.sim.TransactionRequests;
import dev.tidemark.sim.TransactionRequests.Call;
import dev.tidemark.sim.check.Transaction;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a transactional producer. A step continues with its callback if it succeeds;
 * otherwise the producer recovers and starts another transaction. Before any request the producer
 * may crash, or stall until a successor has started. A request may arrive late, or twice.
 *
 * <p>Before transaction version 2, the epoch stays the same across transactions, so a late request
 * from one transaction can take effect in the next (KAFKA-17754). A producer on that protocol
 * therefore bumps its epoch after any transaction in which a request may still be in flight. A
 * Produce that has succeeded needs no bump, since its sequence number identifies a late copy as a
 * duplicate, unless producer state can expire.
 */
final class Transactor {
  static final int MAX_LATE_MS = 3_000;
  private static final int MAX_PAUSE_MS = 400;
  private static final int MAX_ATTEMPTS = 12;
  private static final int PERCENT_CRASHES = 1;
  private static final int PERCENT_STALLS = 2;
  private static final int PERCENT_LATE = 3;
  private static final int PERCENT_REPEATED = 6;
  private static final int PERCENT_ACKS_1 = 20;

  /** The errors for a fenced producer, or one whose transaction or id has expired. */
  private static final Set<Errors> ENDS_TRANSACTION =
      Set.of(
          Errors.PRODUCER_FENCED,
          Errors.INVALID_PRODUCER_EPOCH,
          Errors.INVALID_PRODUCER_ID_MAPPING,
          Errors.INVALID_TXN_STATE,
          Errors.TRANSACTION_ABORTABLE);

  /**
   * The retriable errors of transactions, and those that a late request may get. {@link
   * #onResponse} requires a cause for the latter.
   */
  static final Set<Errors> EXPECTED =
      Stream.of(
              ResponseErrors.OF_TRANSACTIONS,
              ENDS_TRANSACTION,
              Set.of(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, Errors.DUPLICATE_SEQUENCE_NUMBER))
          .flatMap(Set::stream)
          .collect(Collectors.toSet());

  private final TransactionalApp app;
  private final ClusterClient client;
  private final TransactionRequests requests;
  private final Set<Integer> added = new HashSet<>();
  private boolean needsInit = true;

  Transactor(TransactionalApp app, TransactionRequests requests) {
    this.app = app;
    this.client = app.client;
    this.requests = requests;
  }

  /** Starts the next transaction, unless this instance has been replaced. */
  void next() {
    added.clear();
    if (!app.isCurrent(this)) {
      return;
    }
    if (needsInit) {
      send(requests.init(app.timeoutMs), response -> onInitialized());
    } else {
      client.after(client.randomness().nextInt(MAX_PAUSE_MS), () -> app.transact(this));
    }
  }

  private void onInitialized() {
    needsInit = false;
    app.onInitialized(requests.producerId(), requests.epoch());
    app.transact(this);
  }

  /** Writes a batch with the given keys to each partition. */
  void write(Transaction transaction, Map<Integer, List<String>> keysByPartition, Runnable then) {
    for (int partition : keysByPartition.keySet()) {
      if (!requests.isVersion2() && added.add(partition)) {
        send(
            requests.addPartition(partition),
            response -> write(transaction, keysByPartition, then));
        return;
      }
    }
    byte[] value = transaction.name().getBytes(UTF_8);
    NavigableMap<Integer, MemoryRecords> batches = new TreeMap<>();
    keysByPartition.forEach((partition, keys) ->
        batches.put(
            partition,
            requests.batch(
                partition,
                keys.stream()
                    .map(key -> new SimpleRecord(client.wallMs(), key.getBytes(UTF_8), value))
                    .toArray(SimpleRecord[]::new))));
    int acks = client.randomness().chance(PERCENT_ACKS_1) ? 1 : Requests.ACKS_ALL;
    IntConsumer onWritten =
        partition -> {
          batches.remove(partition);
          transaction.onWritten(requireNonNull(keysByPartition.get(partition)));
        };
    Runnable writeRest = () -> writeEach(batches, acks, onWritten, then);
    Integer leader = client.leaderOf(batches.firstKey());
    if (batches.size() == 1 || leader == null) {
      writeRest.run();
      return;
    }
    // Partitions with another leader fail here, and are then written on their own.
    Call together = inAnyVersion(requests.produce(acks, batches));
    client.call(
        leader,
        together.api(),
        together.version(),
        together.data(),
        response -> {
          if (response instanceof ProduceResponseData produced) {
            for (var one : produced.responses().iterator().next().partitionResponses()) {
              Errors error = Errors.forCode(one.errorCode());
              if (error == Errors.NONE) {
                onWritten.accept(one.index());
              } else if (ENDS_TRANSACTION.contains(error)) {
                requireCause(together, error);
              }
            }
          } else {
            mayStillArrive(together);
          }
          runUnlessCrashed(writeRest);
        });
  }

  private void writeEach(
      NavigableMap<Integer, MemoryRecords> batches,
      int acks,
      IntConsumer onWritten,
      Runnable then) {
    Map.Entry<Integer, MemoryRecords> first = batches.firstEntry();
    if (first == null) {
      then.run();
      return;
    }
    send(
        requests.produce(first.getKey(), acks, first.getValue()),
        response -> {
          onWritten.accept(first.getKey());
          writeEach(batches, acks, onWritten, then);
        });
  }

  void fetchOffset(int partition, LongConsumer then) {
    send(
        requests.fetchStableOffset(app.id(), partition),
        response -> {
          var group = ((OffsetFetchResponseData) response).groups().get(0);
          then.accept(Math.max(0, group.topics().get(0).partitions().get(0).committedOffset()));
        });
  }

  void sendOffset(int partition, long offset, Runnable then) {
    Runnable commit =
        () -> send(requests.commitOffset(app.id(), partition, offset), response -> then.run());
    if (requests.isVersion2()) {
      commit.run();
    } else {
      send(requests.addOffsets(app.id()), response -> commit.run());
    }
  }

  void end(Transaction transaction, boolean commit, Runnable whenEnded) {
    if (commit) {
      transaction.onCommitRequested(app.isFenced(requests.producerId(), requests.epoch()));
    }
    attempt(
        requests.end(commit),
        1,
        response -> {
          transaction.onEnded(commit);
          whenEnded.run();
          next();
        });
  }

  /**
   * Runs a step, unless this instance crashes first. If the instance stalls instead, the step runs
   * later, when it is a zombie.
   */
  void runUnlessCrashed(Runnable step) {
    if (app.isCurrent(this) && app.misbehaves(PERCENT_CRASHES)) {
      app.replaceInstance(client.randomness().nextInt(2 * app.timeoutMs));
    } else if (app.isCurrent(this) && app.misbehaves(PERCENT_STALLS)) {
      app.replaceInstance(0);
      client.after(lateMs(), step);
    } else {
      step.run();
    }
  }

  private void send(Call call, Consumer<ApiMessage> then) {
    attempt(call, 1, response -> runUnlessCrashed(() -> then.accept(response)));
  }

  private void attempt(Call fixed, int number, Consumer<ApiMessage> then) {
    Call call = inAnyVersion(fixed);
    Integer node = app.nodeFor(call);
    if (node == null) {
      retry(call, number, then);
    } else if (app.misbehaves(PERCENT_LATE)) {
      sendLate(node, call);
      retry(call, number, then);
    } else {
      if (app.misbehaves(PERCENT_REPEATED)) {
        sendLate(node, call);
      }
      client.call(
          node,
          call.api(),
          call.version(),
          call.data(),
          response -> onResponse(call, number, response, then));
    }
  }

  /** Draws a version among those that have the request's fields and this instance's protocol. */
  private Call inAnyVersion(Call call) {
    List<Integer> versions =
        switch (call.api()) {
          case PRODUCE -> requests.isVersion2() ? List.of(12, 13) : List.of(3, 7, 9, 10, 11);
          case INIT_PRODUCER_ID -> List.of(3, 4, 5);
          case ADD_PARTITIONS_TO_TXN -> List.of(0, 1, 2, 3);
          case ADD_OFFSETS_TO_TXN -> List.of(0, 1, 2, 3, 4);
          case END_TXN, TXN_OFFSET_COMMIT ->
              requests.isVersion2() ? List.of(call.version()) : List.of(0, 1, 2, 3, 4);
          default -> List.of(call.version());
        };
    if (call.data() instanceof ProduceRequestData produce) {
      // Each version writes either the name or the id.
      produce.topicData().forEach(topic -> topic.setTopicId(client.topicId()));
    }
    return new Call(client.pick(versions), call.data());
  }

  private void sendLate(int node, Call call) {
    mayStillArrive(call);
    client.after(lateMs(), () -> client.sendOnly(node, call.api(), call.version(), call.data()));
  }

  /**
   * Draws a request's delay. With a short delay the request arrives in the same or the next
   * transaction; a long one can span a failover.
   */
  private int lateMs() {
    return client.randomness().nextInt(1 + client.randomness().nextInt(MAX_LATE_MS));
  }

  private void mayStillArrive(Call call) {
    needsInit |=
        !requests.isVersion2()
            && (call.api() != ApiKeys.PRODUCE || app.mayExpire())
            && call.api() != ApiKeys.OFFSET_FETCH;
  }

  private void onResponse(
      Call call, int number, @Nullable ApiMessage response, Consumer<ApiMessage> then) {
    Errors error = TransactionRequests.errorOf(response);
    if (response == null) {
      mayStillArrive(call);
      retry(call, number, then);
    } else if (error == Errors.NONE) {
      requests.onSuccess(response);
      then.accept(response);
    } else if (error.exception() instanceof RetriableException) {
      retry(call, number, then);
    } else if (ENDS_TRANSACTION.contains(error)) {
      requireCause(call, error);
      recover(call, error);
    } else if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER
        && app.mayExpire()
        && !requests.isVersion2()) {
      // As in Kafka, a marker recreates an expired producer's state without its sequence number.
      recover(call, error);
    } else if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && app.mayLoseRecords()) {
      recover(call, error);
    } else {
      app.history.onUnexpected("%s got %s for %s".formatted(client.name(), error, call.api()));
    }
  }

  private void requireCause(Call call, Errors error) {
    // In the older protocol, a late request from this producer may have ended the transaction.
    if (!needsInit || error != Errors.INVALID_TXN_STATE) {
      app.history.onFenced(
          app.id(),
          requests.producerId(),
          requests.epoch(),
          error,
          "%s got %s for %s".formatted(client.name(), error, call.api()));
    }
  }

  private void retry(Call call, int number, Consumer<ApiMessage> then) {
    if (number == MAX_ATTEMPTS) {
      recover(call, Errors.REQUEST_TIMED_OUT);
      return;
    }
    client.after(
        ClusterClient.RETRY_MS * number,
        () -> app.refreshNodeFor(call, () -> attempt(call, number + 1, then)));
  }

  private void recover(Call failed, Errors error) {
    if (failed.api() == ApiKeys.INIT_PRODUCER_ID && ENDS_TRANSACTION.contains(error)) {
      if (app.isCurrent(this)) {
        app.replaceInstance(0);
      }
    } else if (requests.isVersion2() && failed.api() == ApiKeys.PRODUCE) {
      attempt(requests.end(false), 1, response -> next()); // this bumps the epoch too
    } else {
      needsInit = true;
      next();
    }
  }
}
