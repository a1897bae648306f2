package dev.tidemark.server.records;

import dev.tidemark.freshness.RecordResult.Rejected;
import dev.tidemark.freshness.RecordResult.Written;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.http.HttpException;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Sends batches to their leader in a Produce request. It uses this node's credentials, so the HTTP
 * caller must have been authorized and charged before.
 */
final class ProduceForwarder {
  /** The last version that names topics. */
  private static final int VERSION = 12;

  /** The errors that a leader returns only before it appends. */
  private static final Set<Errors> NOT_WRITTEN =
      EnumSet.of(
          Errors.NOT_ENOUGH_REPLICAS,
          Errors.MESSAGE_TOO_LARGE,
          Errors.RECORD_LIST_TOO_LARGE,
          Errors.INVALID_RECORD,
          Errors.INVALID_TIMESTAMP,
          Errors.INVALID_TOPIC_EXCEPTION,
          Errors.TOPIC_AUTHORIZATION_FAILED);

  private final IntFunction<Executor> newPool;

  /** A request blocks a thread, so with a shared pool one frozen leader would hold up all. */
  private final Map<Integer, Executor> poolsByLeader = new ConcurrentHashMap<>();

  /** {@code newPool} is called once for each leader's id. */
  ProduceForwarder(IntFunction<Executor> newPool) {
    this.newPool = newPool;
  }

  /**
   * Returns each partition's result. It has no position, because a Produce response has no leader
   * epoch.
   */
  Map<Integer, CompletableFuture<Written>> send(
      ProduceCall produce, MetadataImage image, int leaderId, Map<Integer, ByteBuffer> batches) {
    BrokerRegistration broker = image.cluster().broker(leaderId);
    Node leader =
        broker == null
            ? null
            : InterBrokerListener.of(
                broker, produce.local().config().cluster().interBrokerListener());
    CompletableFuture<Map<Integer, PartitionProduceResponse>> responses =
        leader == null
            ? CompletableFuture.failedFuture(notSent(leaderId, "it has no inter-broker listener"))
            : withinDeadline(produce, leaderId, () -> call(produce, leader, batches));
    Map<Integer, CompletableFuture<Written>> results = new HashMap<>();
    for (int partition : batches.keySet()) {
      results.put(
          partition,
          responses.thenApply(all -> written(Objects.requireNonNull(all.get(partition)))));
    }
    return results;
  }

  /**
   * Runs a call, and keeps the request's deadline even if a frozen leader blocks this thread or all
   * of its pool. A call that is still queued then is dropped with its batches.
   */
  private <T> CompletableFuture<T> withinDeadline(
      ProduceCall produce, int leaderId, Supplier<T> call) {
    AtomicReference<@Nullable Supplier<T>> queued = new AtomicReference<>(call);
    CompletableFuture<T> result =
        CompletableFuture.supplyAsync(
            () -> {
              Supplier<T> taken = queued.getAndSet(null);
              if (taken == null) {
                throw expired(leaderId);
              }
              return taken.get();
            },
            poolsByLeader.computeIfAbsent(leaderId, newPool::apply));
    Runnable expire =
        () ->
            result.completeExceptionally(
                queued.getAndSet(null) == null
                    ? notAcknowledged(leaderId, "no response in time")
                    : expired(leaderId));
    long delayMs = produce.deadline().remainingMs() + RecordRoutes.GRACE_MS;
    Future<?> timer = produce.call().loop().schedule(expire, delayMs, TimeUnit.MILLISECONDS);
    return result.whenComplete((value, failure) -> timer.cancel(false));
  }

  private static Map<Integer, PartitionProduceResponse> call(
      ProduceCall produce, Node leader, Map<Integer, ByteBuffer> batches) {
    int timeoutMs = produce.deadline().remainingMs();
    if (timeoutMs == 0) {
      throw expired(leader.id());
    }
    TopicProduceData topic = new TopicProduceData().setName(produce.topic());
    batches.forEach((partition, batch) ->
        topic
            .partitionData()
            .add(
                new PartitionProduceData()
                    .setIndex(partition)
                    .setRecords(MemoryRecords.readableRecords(batch))));
    // A call needs a response, which acks=0 would not get.
    ProduceRequestData request =
        new ProduceRequestData()
            .setAcks(produce.acks() == 0 ? 1 : produce.acks())
            .setTimeoutMs(timeoutMs);
    request.topicData().add(topic);
    try {
      Caller caller = produce.local().callers().brokers();
      var response =
          (ProduceResponseData)
              caller.call(
                  leader.host(),
                  leader.port(),
                  request,
                  VERSION,
                  timeoutMs + (int) RecordRoutes.GRACE_MS);
      return response.responses().stream()
          .flatMap(one -> one.partitionResponses().stream())
          .collect(Collectors.toMap(PartitionProduceResponse::index, one -> one));
    } catch (ConnectException e) {
      throw notSent(leader.id(), "it accepts no connection");
    } catch (IOException e) {
      throw notAcknowledged(leader.id(), String.valueOf(e.getMessage()));
    }
  }

  private static HttpException notAcknowledged(int leaderId, String cause) {
    return HttpException.unknownOutcome(
        Errors.NETWORK_EXCEPTION,
        "Broker %d did not acknowledge the records (%s), but may still commit them. A retry can duplicate them."
            .formatted(leaderId, cause));
  }

  private static HttpException expired(int leaderId) {
    return notSent(leaderId, "timeout-ms passed first");
  }

  private static HttpException notSent(int leaderId, String cause) {
    return HttpException.unavailable(
        Errors.LEADER_NOT_AVAILABLE,
        "The records were not sent to broker %d: %s. Retry.".formatted(leaderId, cause));
  }

  private static Written written(PartitionProduceResponse response) {
    Errors error = Errors.forCode(response.errorCode());
    if (error == Errors.NONE) {
      return new Written(response.baseOffset(), null);
    }
    String message = Objects.requireNonNullElse(response.errorMessage(), error.message());
    if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
      throw HttpException.unavailable(error, "The leader does not know the partition yet. Retry.");
    }
    throw NOT_WRITTEN.contains(error)
        ? RecordErrors.of(new Rejected(error, message))
        : HttpException.unknownOutcome(error, message + " A retry can duplicate the records.");
  }
}
