package dev.tidemark.sim.check;

import dev.tidemark.log.common.LogId;
import dev.tidemark.partition.request.FetchReader;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.virtual.SentFrame;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * Checks the brokers' responses to all clients against the model, for every topic and request
 * version. It taps the wire, so a workload needs no checks of its own.
 */
public final class ClientResponses implements Consumer<SentFrame> {
  private static final Set<ApiKeys> CHECKED =
      EnumSet.of(
          ApiKeys.PRODUCE,
          ApiKeys.FETCH,
          ApiKeys.LIST_OFFSETS,
          ApiKeys.DELETE_RECORDS,
          ApiKeys.INIT_PRODUCER_ID);

  /** Looks up the model of a partition. */
  interface Models {
    /**
     * The model of a partition of the current topic with this id, or with this name if the id is
     * zero.
     */
    @Nullable CommittedLog current(String topic, Uuid topicId, int partition);

    /** The model for the replica that a host has open, which may belong to a deleted topic. */
    @Nullable CommittedLog onHost(String host, String topic, Uuid topicId, int partition);

    /** The topic's {@code tidemark.read.max.staleness.ms}; negative without one. */
    long maxStalenessMs(LogId id);

    /** Whether the models are those of a source, which the cluster follows with a delay. */
    boolean areMirrors();

    boolean isPredictable(TopicPartition partition);
  }

  private record Key(int connection, int correlationId) {}

  /** {@code endOffsets} are the committed end offsets when the request was sent. */
  private record Request(
      RequestHeader header, ApiMessage data, long sentAtMs, Map<CommittedLog, Long> endOffsets) {}

  private record Exchange(String host, Request request, ApiMessage response) {}

  private final Models models;
  private final Violations violations;
  private final Predicate<String> isNode;
  private final IssuedProducerIds producerIds;
  private final Map<Key, Request> inFlight = new HashMap<>();
  private final List<Exchange> unchecked = new ArrayList<>();

  ClientResponses(Models models, Violations violations, Predicate<String> isNode) {
    this.models = models;
    this.violations = violations;
    this.isNode = isNode;
    this.producerIds = new IssuedProducerIds(violations);
  }

  @Override
  public void accept(SentFrame frame) {
    ApiKeys api = frame.requestedApi();
    if (api == null && !isNode.test(frame.to())) {
      Request request = inFlight.remove(new Key(frame.connection(), frame.payload().getInt()));
      if (request != null) {
        unchecked.add(new Exchange(frame.from(), request, frame.parseResponse(request.header)));
      }
    } else if (api != null && CHECKED.contains(api) && !isNode.test(frame.from())) {
      ReceivedRequest parsed = ReceivedRequest.parse(frame.payload());
      Request request =
          new Request(parsed.header(), parsed.body().data(), violations.nowMs(), new HashMap<>());
      if (onRequest(request)) {
        inFlight.put(new Key(frame.connection(), parsed.header().correlationId()), request);
      }
    }
  }

  /** Returns true if the request's response must be checked. */
  private boolean onRequest(Request request) {
    if (request.data instanceof FetchRequestData fetch) {
      if (FetchRequest.replicaId(fetch) >= 0) {
        return false; // a follower's request that a fault has replayed
      }
      fetch
          .topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(one ->
                      recordEndOffset(request, topic.topic(), topic.topicId(), one.partition())));
    } else if (request.data instanceof ListOffsetsRequestData list) {
      list.topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(one ->
                      recordEndOffset(
                          request, topic.name(), Uuid.ZERO_UUID, one.partitionIndex())));
    } else if (request.data instanceof DeleteRecordsRequestData deletion) {
      for (var topic : deletion.topics()) {
        for (var one : topic.partitions()) {
          CommittedLog model = models.current(topic.name(), Uuid.ZERO_UUID, one.partitionIndex());
          if (model != null) {
            model.allowDeletionBelow(one.offset());
          }
        }
      }
      return false;
    }
    if (request.data instanceof ProduceRequestData produce) {
      for (var topic : produce.topicData()) {
        topic
            .partitionData()
            .forEach(one -> recordEndOffset(request, topic.name(), topic.topicId(), one.index()));
      }
      return produce.acks() < 0;
    }
    return true;
  }

  private void recordEndOffset(Request request, String topic, Uuid topicId, int partition) {
    CommittedLog model = models.current(topic, topicId, partition);
    if (model != null) {
      request.endOffsets.put(model, model.endOffset());
    }
  }

  /** Call after a broker's event, once the model has the records that the event committed. */
  void checkResponses(String host) {
    if (!unchecked.isEmpty()) {
      unchecked.stream().filter(one -> one.host.equals(host)).forEach(this::checkResponses);
      forget(host);
    }
  }

  /** Drops a host's unchecked responses, such as when its process ended within an event. */
  void forget(String host) {
    unchecked.removeIf(one -> one.host.equals(host));
  }

  private void checkResponses(Exchange exchange) {
    ApiMessage request = exchange.request.data;
    if (request instanceof FetchRequestData fetch) {
      checkFetch(exchange, fetch, (FetchResponseData) exchange.response);
    } else if (request instanceof ProduceRequestData produce) {
      checkProduce(exchange, produce, (ProduceResponseData) exchange.response);
    } else if (request instanceof ListOffsetsRequestData list) {
      checkOffsets(exchange, list, (ListOffsetsResponseData) exchange.response);
    } else if (request instanceof InitProducerIdRequestData init) {
      producerIds.onResponse(init, (InitProducerIdResponseData) exchange.response);
    }
  }

  private void checkFetch(Exchange exchange, FetchRequestData request, FetchResponseData response) {
    RequestHeader header = exchange.request.header;
    FetchReader reader = FetchReader.of(request, header.apiVersion(), header.clientId());
    boolean isApplication = reader.purpose() == FetchReader.Purpose.RECORDS;
    for (var topic : response.responses()) {
      for (var data : topic.partitions()) {
        request.topics().stream()
            .filter(
                one -> one.topicId().equals(topic.topicId()) && one.topic().equals(topic.topic()))
            .flatMap(one -> one.partitions().stream())
            .filter(one -> one.partition() == data.partitionIndex())
            .forEach(requested ->
                withRules(
                    exchange,
                    topic.topic(),
                    topic.topicId(),
                    requested.partition(),
                    rules ->
                        rules.fetch(
                            requested.fetchOffset(), reader.readCommitted(), isApplication, data)));
      }
    }
  }

  private void checkProduce(
      Exchange exchange, ProduceRequestData request, ProduceResponseData response) {
    for (var topic : response.responses()) {
      for (var result : topic.partitionResponses()) {
        request.topicData().find(topic.name(), topic.topicId()).partitionData().stream()
            .filter(sent -> sent.index() == result.index() && result.errorCode() == 0)
            .filter(sent -> !isInEarlierIncarnation(exchange, topic, sent, result.baseOffset()))
            .forEach(sent ->
                withRules(
                    exchange,
                    topic.name(),
                    topic.topicId(),
                    sent.index(),
                    rules ->
                        rules.acknowledged(
                            ((MemoryRecords) sent.records()).firstBatch(), result.baseOffset())));
      }
    }
  }

  /**
   * Whether the batch was committed to an earlier topic of the same name. A stalled shard may send
   * the acknowledgment after the topic was deleted and recreated.
   */
  private boolean isInEarlierIncarnation(
      Exchange exchange,
      ProduceResponseData.TopicProduceResponse topic,
      ProduceRequestData.PartitionProduceData sent,
      long baseOffset) {
    CommittedLog current = models.current(topic.name(), topic.topicId(), sent.index());
    return exchange.request.endOffsets.keySet().stream()
        .filter(model ->
            !model.equals(current)
                && model.id().topic().equals(topic.name())
                && model.id().partition() == sent.index())
        .anyMatch(model -> model.hasAt(baseOffset, ((MemoryRecords) sent.records()).firstBatch()));
  }

  private void checkOffsets(
      Exchange exchange, ListOffsetsRequestData request, ListOffsetsResponseData response) {
    for (var topic : response.topics()) {
      for (var result : topic.partitions()) {
        request.topics().stream()
            .filter(one -> one.name().equals(topic.name()) && result.errorCode() == 0)
            .flatMap(one -> one.partitions().stream())
            .filter(one -> one.partitionIndex() == result.partitionIndex())
            .forEach(requested ->
                withRules(
                    exchange,
                    topic.name(),
                    Uuid.ZERO_UUID,
                    requested.partitionIndex(),
                    rules -> checkOffset(rules, request, requested.timestamp(), result)));
      }
    }
  }

  private void checkOffset(
      ResponseRules rules,
      ListOffsetsRequestData request,
      long target,
      ListOffsetsResponseData.ListOffsetsPartitionResponse result) {
    if (models.areMirrors() && rules.model().hasLostRecords()) {
      rules.offsetOnAnyBranch(target, result.offset(), result.timestamp());
    } else {
      rules.offset(target, request.isolationLevel() == 1, result.offset(), result.timestamp());
    }
  }

  private void withRules(
      Exchange exchange, String topic, Uuid topicId, int partition, Consumer<ResponseRules> check) {
    CommittedLog model = models.onHost(exchange.host, topic, topicId, partition);
    if (model != null) {
      Request request = exchange.request;
      // Records that were committed at the time of the request may have been lost since.
      // A mirror lists its own offsets, which may be behind its source's.
      boolean mayLack =
          model.hasLostRecords()
              || (models.areMirrors() && request.data instanceof ListOffsetsRequestData);
      long endOffset = mayLack ? 0 : request.endOffsets.getOrDefault(model, 0L);
      check.accept(
          new ResponseRules(
              model,
              violations,
              exchange.host,
              request.sentAtMs,
              endOffset,
              models.maxStalenessMs(model.id())));
    }
  }
}
