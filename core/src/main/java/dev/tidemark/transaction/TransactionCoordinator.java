package dev.tidemark.transaction;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RestoredProducerIds;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The transaction coordinator for the partitions of {@code __transaction_state} that this broker
 * leads. Owned by the data shard.
 *
 * <p>Each callback runs once, either before the method returns or in a later event. It receives the
 * error codes of the newest request versions.
 */
public final class TransactionCoordinator {
  private final CoordinatorContext context;
  private final StatePartitions partitions;

  /**
   * The result of InitProducerId or EndTxn: the producer id and epoch to use next. Both are -1 if
   * there is an error.
   */
  public record Result(Errors error, long producerId, short producerEpoch) {
    public static Result failed(Errors error) {
      return new Result(error, ProducerIdentity.NONE, ProducerIdentity.NONE);
    }
  }

  /** The broker services that the coordinator needs. */
  public record Ports(
      IntFunction<@Nullable PartitionLeader> stateLeaders,
      LeaderProofs proofs,
      ProducerIds producerIds,
      MarkerSender markers) {}

  /** Starts the coordinator, which follows the leadership changes in {@code view}. */
  public TransactionCoordinator(
      int nodeId, TransactionConfig config, Shard shard, MetadataView view, Ports ports) {
    this.context =
        new CoordinatorContext(
            config,
            shard,
            view,
            ports.producerIds(),
            ports.markers(),
            new TransactionHeapUsage(shard.clock(), config.maxHeapBytes()),
            ports.proofs());
    this.partitions = new StatePartitions(nodeId, context, ports.stateLeaders());
    view.addListener(partitions);
    partitions.followLeadership();
  }

  /** Gives a producer the next epoch of its transactional id, and aborts any open transaction. */
  public void initProducerId(
      InitProducerIdRequestData request, String client, Consumer<Result> done) {
    int timeoutMs = request.transactionTimeoutMs();
    if (timeoutMs <= 0 || timeoutMs > context.config().maxTimeoutMs()) {
      done.accept(Result.failed(Errors.INVALID_TRANSACTION_TIMEOUT));
      return;
    }
    long restoredEnd = RestoredProducerIds.end(context.view().image());
    context.producerIds().discardBelow(restoredEnd);
    Transition.Rule rule =
        TransactionRules.init(
            request.producerId(),
            request.producerEpoch(),
            timeoutMs,
            context.bumpsEpochs(),
            restoredEnd);
    submit(request.transactionalId(), new Operation(rule, withIdentity(done)).from(client));
  }

  /**
   * Adds partitions to a transaction or, with {@code verifyOnly}, checks that they are already in
   * it. If any of the partitions does not exist, none is added.
   */
  public void addPartitions(
      AddPartitionsToTxnTransaction request,
      boolean version2,
      Consumer<Map<TopicPartition, Errors>> done) {
    addPartitions(request, version2, false, done);
  }

  /**
   * Adds or verifies the partitions of one transaction from another broker's batched request. To
   * avoid delaying the rest of the batch, it returns CONCURRENT_TRANSACTIONS instead of waiting for
   * a busy transactional id or a slow commit.
   */
  public void addPartitionsInBatch(
      AddPartitionsToTxnTransaction request, Consumer<Map<TopicPartition, Errors>> done) {
    addPartitions(request, true, true, done);
  }

  /** How long a request may wait behind an earlier request for the same transactional id. */
  int concurrentWaitMs() {
    return context.config().concurrentWaitMs();
  }

  private void addPartitions(
      AddPartitionsToTxnTransaction request,
      boolean version2,
      boolean sharesResponse,
      Consumer<Map<TopicPartition, Errors>> done) {
    List<TopicPartition> requested =
        TransactionRecord.sorted(
            request.topics().stream().flatMap(t -> TopicPartitions.of(t.name(), t.partitions())));
    Predicate<TopicPartition> exists =
        partition -> TopicPartitions.find(context.view().image(), partition) != null;
    if (!requested.stream().allMatch(exists)) {
      done.accept(
          results(
              requested,
              exists,
              Errors.OPERATION_NOT_ATTEMPTED,
              Errors.UNKNOWN_TOPIC_OR_PARTITION));
      return;
    }
    long id = request.producerId();
    short epoch = request.producerEpoch();
    submit(
        request.transactionalId(),
        new Operation(
            request.verifyOnly()
                ? TransactionRules.verify(id, epoch)
                : TransactionRules.add(id, epoch, requested, version2),
            sharesResponse,
            (error, record) ->
                done.accept(
                    results(
                        requested,
                        partition -> record == null || record.contains(partition),
                        error,
                        Errors.TRANSACTION_ABORTABLE))));
  }

  private static Map<TopicPartition, Errors> results(
      List<TopicPartition> requested,
      Predicate<TopicPartition> test,
      Errors ifTrue,
      Errors ifFalse) {
    Map<TopicPartition, Errors> results = new LinkedHashMap<>();
    requested.forEach(partition -> results.put(partition, test.test(partition) ? ifTrue : ifFalse));
    return results;
  }

  /** Adds a group's partition of {@code __consumer_offsets}, which need not exist yet. */
  public void addOffsets(
      AddOffsetsToTxnRequestData request, TopicPartition offsets, Consumer<Errors> done) {
    submit(
        request.transactionalId(),
        TransactionRules.add(
            request.producerId(), request.producerEpoch(), List.of(offsets), false),
        (error, record) -> done.accept(error));
  }

  /**
   * Commits or aborts a transaction. Responds once the decision is committed to the transaction
   * log; the markers are written afterwards.
   */
  public void endTransaction(EndTxnRequestData request, boolean version2, Consumer<Result> done) {
    long id = request.producerId();
    short epoch = request.producerEpoch();
    submit(
        request.transactionalId(),
        version2
            ? TransactionRules.endAndBump(id, epoch, request.committed())
            : TransactionRules.end(id, epoch, request.committed()),
        withIdentity(done));
  }

  private static Operation.Callback withIdentity(Consumer<Result> done) {
    return (error, record) -> {
      ProducerIdentity next = record == null ? null : record.producer().afterMarkers();
      done.accept(next == null ? Result.failed(error) : new Result(error, next.id(), next.epoch()));
    };
  }

  private void submit(String transactionalId, Transition.Rule rule, Operation.Callback callback) {
    submit(transactionalId, new Operation(rule, callback));
  }

  private void submit(String transactionalId, Operation operation) {
    StatePartition partition = partitions.of(transactionalId);
    Consumer<Boolean> onProof =
        isProven -> {
          if (isProven) {
            submitProven(transactionalId, operation);
          } else {
            operation.fail(Errors.NOT_COORDINATOR);
          }
        };
    context.proofs().prove(partition == null ? null : partition.log().leader(), onProof);
  }

  private void submitProven(String transactionalId, Operation operation) {
    StatePartition partition = partitions.of(transactionalId);
    Errors error = check(transactionalId, partition);
    if (partition != null && error == Errors.NONE) {
      partition.submit(transactionalId, operation);
    } else {
      operation.fail(error);
    }
  }

  private Errors check(String transactionalId, @Nullable StatePartition partition) {
    context.shard().requireCurrent();
    if (transactionalId.isEmpty()) {
      return Errors.INVALID_REQUEST;
    }
    return partition == null ? Errors.NOT_COORDINATOR : partition.availability();
  }

  /** One entry of a DescribeTransactions response. */
  public DescribeTransactionsResponseData.TransactionState describe(String transactionalId) {
    StatePartition partition = partitions.of(transactionalId);
    Errors error = check(transactionalId, partition);
    TransactionRecord record =
        partition != null && error == Errors.NONE ? partition.find(transactionalId) : null;
    return TransactionDescriptions.describe(transactionalId, error, record);
  }

  /** The ids that pass the request's filters and {@code matchesPattern}. */
  public ListTransactionsResponseData list(
      ListTransactionsRequestData request, Predicate<String> matchesPattern) {
    context.shard().requireCurrent();
    return TransactionDescriptions.list(
        partitions.all(), request, matchesPattern, context.clock().wallMs());
  }

  /** For tests: while held, decided transactions stay in PrepareCommit or PrepareAbort. */
  public void holdMarkers(boolean hold) {
    context.markers().hold(hold);
  }

  /**
   * Stops loading partitions and stops the periodic checks. Pending requests fail when their
   * partition's leader stops.
   */
  public void stop() {
    partitions.stop();
  }
}
