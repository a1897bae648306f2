package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.common.LogId;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.load.PartitionFetch;
import dev.tidemark.sim.load.Requests;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * A topic of one partition, with a client that retries as Kafka's do. It remembers each batch as it
 * was read right after its write, which is the model for all later reads.
 */
final class TwinTopic {
  private static final int MAX_ATTEMPTS = 600;
  private static final int BACKOFF_MS = 100;
  private static final int TRANSACTION_TIMEOUT_MS = 900_000;
  private static final long IDEMPOTENT_ID = 1L << 40;

  final String name;
  final List<RecordBatch> batches = new ArrayList<>();
  private final SimulatedCluster cluster;
  private final Map<Integer, TransactionRequests> producers = new TreeMap<>();
  private final Set<Integer> open = new TreeSet<>();
  private TransactionRequests.@Nullable Call lastIdempotent;
  private long idempotentEndOffset;
  private int nextSequence;

  TwinTopic(SimulatedCluster cluster, String name) {
    this.cluster = cluster;
    this.name = name;
  }

  /** The latest metadata that any running node knows to be committed. */
  MetadataImage image() {
    return cluster.all().stream()
        .map(ClusterNode::insight)
        .filter(Objects::nonNull)
        .map(NodeInsight::committed)
        .max(Comparator.comparingLong(MetadataImage::offset))
        .orElse(MetadataImage.EMPTY);
  }

  LogId id() {
    return new LogId(name, 0, image().topics().getTopic(name).id());
  }

  PartitionRegistration state() {
    return requireNonNull(image().topics().getTopic(name).partitions().get(0));
  }

  long endOffset() {
    return batches.isEmpty() ? 0 : batches.get(batches.size() - 1).nextOffset();
  }

  /** Repeats a request until it succeeds. Any error that clients do not retry ends the run. */
  <T extends ApiMessage> T call(
      IntSupplier broker,
      int version,
      ApiMessage request,
      Function<T, Errors> errorOf,
      Class<T> type) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    Errors error = Errors.NONE;
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      int id = broker.getAsInt();
      ApiMessage response = id < 0 ? null : cluster.tryCall(id, api, version, request);
      error = response == null ? Errors.NETWORK_EXCEPTION : errorOf.apply(type.cast(response));
      if (error == Errors.NONE) {
        return type.cast(requireNonNull(response));
      }
      StoryChecks.require(
          "a retriable error for %s on %s, not %s".formatted(api, name, error),
          error.exception() instanceof RetriableException
              || error == Errors.CONCURRENT_TRANSACTIONS);
      cluster.scheduler.runForMs(BACKOFF_MS);
    }
    throw new AssertionError("%s on %s keeps failing with %s".formatted(api, name, error));
  }

  int leader() {
    return state().leader;
  }

  private ApiMessage call(IntSupplier broker, TransactionRequests.Call call) {
    return call(
        broker, call.version(), call.data(), TransactionRequests::errorOf, ApiMessage.class);
  }

  void admin(int version, ApiMessage request) {
    ApiMessage _ = call(this::leader, version, request, AdminErrors::first, ApiMessage.class);
  }

  void configure(Map<String, String> configs) {
    admin(1, AdminRequests.alterConfigs(ConfigResource.Type.TOPIC, name, configs));
  }

  void write(Compression compression, SimpleRecord[] records) {
    var request = Requests.produce(name, 0, -1, MemoryRecords.withRecords(compression, records));
    ApiMessage _ = call(this::leader, new TransactionRequests.Call(9, request));
    readNewBatches();
  }

  void writeIdempotently(SimpleRecord[] records) {
    var batch =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE, IDEMPOTENT_ID, (short) 0, nextSequence, records);
    nextSequence += records.length;
    lastIdempotent = new TransactionRequests.Call(9, Requests.produce(name, 0, -1, batch));
    ApiMessage _ = call(this::leader, lastIdempotent);
    readNewBatches();
    idempotentEndOffset = endOffset();
  }

  /** As a producer does whose acknowledgement was lost. */
  void retryIdempotentWrite() {
    if (lastIdempotent != null) {
      long endOffset = endOffset();
      ApiMessage _ = call(this::leader, lastIdempotent);
      readNewBatches();
      StoryChecks.requireEqual("the end of " + name + " after a retry", endOffset(), endOffset);
    }
  }

  void writeInTransaction(int producer, SimpleRecord[] records) {
    TransactionRequests requests = producers.get(producer);
    if (requests == null) {
      requests = new TransactionRequests(name + producer, name, false);
      requests.onSuccess(call(() -> coordinator(producer), requests.init(TRANSACTION_TIMEOUT_MS)));
      producers.put(producer, requests);
    }
    if (open.add(producer)) {
      ApiMessage _ = call(() -> coordinator(producer), requests.addPartition(0));
    }
    ApiMessage _ = call(this::leader, requests.produce(0, -1, requests.batch(0, records)));
    readNewBatches();
  }

  /** Does nothing if the producer has no open transaction. */
  void endTransaction(int producer, boolean commits) {
    if (open.remove(producer)) {
      ApiMessage _ =
          call(() -> coordinator(producer), requireNonNull(producers.get(producer)).end(commits));
      // Until the coordinator has completed it, a failover would write the marker again.
      cluster.scheduler.runForMs(5 * BACKOFF_MS);
      readNewBatches();
    }
  }

  private int coordinator(int producer) {
    var find = TransactionRequests.findCoordinator(CoordinatorType.TRANSACTION, name + producer);
    return ((FindCoordinatorResponseData) call(this::leader, find)).nodeId();
  }

  private void readNewBatches() {
    PartitionData data;
    do {
      data = fetch(this::leader, endOffset(), Integer.MAX_VALUE, false);
      batches.addAll(batchesIn(data));
    } while (endOffset() < data.highWatermark());
  }

  static List<RecordBatch> batchesIn(PartitionData data) {
    List<RecordBatch> found = new ArrayList<>();
    if (data.records() instanceof MemoryRecords records) {
      byte[] copy = Utils.toArray(records.buffer());
      MemoryRecords.readableRecords(ByteBuffer.wrap(copy)).batches().forEach(found::add);
    }
    return found;
  }

  FetchRequestData fetchRequest(long offset, int maxBytes, boolean readCommitted) {
    FetchRequestData request =
        PartitionFetch.request(name, 0, offset).setIsolationLevel((byte) (readCommitted ? 1 : 0));
    request.topics().get(0).partitions().get(0).setPartitionMaxBytes(maxBytes);
    return request;
  }

  /** Waits for records, unless the offset is at the end. */
  PartitionData fetch(IntSupplier broker, long offset, int maxBytes, boolean readCommitted) {
    Function<FetchResponseData, Errors> errorOf =
        response -> {
          PartitionData data = requireNonNull(PartitionFetch.data(response));
          long end = readCommitted ? data.lastStableOffset() : data.highWatermark();
          boolean isBehind = data.highWatermark() < endOffset();
          return data.errorCode() == 0 && (isBehind || (batchesIn(data).isEmpty() && offset < end))
              ? Errors.REQUEST_TIMED_OUT
              : Errors.forCode(data.errorCode());
        };
    FetchRequestData request = fetchRequest(offset, maxBytes, readCommitted);
    return requireNonNull(
        PartitionFetch.data(
            call(broker, PartitionFetch.VERSION, request, errorOf, FetchResponseData.class)));
  }

  ListOffsetsPartitionResponse listOffset(long timestampMs) {
    var partition = new ListOffsetsPartition().setCurrentLeaderEpoch(-1).setTimestamp(timestampMs);
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setTopics(
                List.of(new ListOffsetsTopic().setName(name).setPartitions(List.of(partition))));
    Function<ListOffsetsResponseData, ListOffsetsPartitionResponse> first =
        response -> response.topics().get(0).partitions().get(0);
    return first.apply(
        call(
            this::leader,
            11,
            request,
            response -> Errors.forCode(first.apply(response).errorCode()),
            ListOffsetsResponseData.class));
  }

  long startOffset() {
    return listOffset(ListOffsetsRequest.EARLIEST_TIMESTAMP).offset();
  }

  EpochEndOffset endOfEpoch(int epoch) {
    var partition = new OffsetForLeaderPartition().setCurrentLeaderEpoch(-1).setLeaderEpoch(epoch);
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request
        .topics()
        .add(new OffsetForLeaderTopic().setTopic(name).setPartitions(List.of(partition)));
    Function<OffsetForLeaderEpochResponseData, EpochEndOffset> first =
        response -> response.topics().iterator().next().partitions().get(0);
    return first.apply(
        call(
            this::leader,
            4,
            request,
            response -> Errors.forCode(first.apply(response).errorCode()),
            OffsetForLeaderEpochResponseData.class));
  }

  /** Reads as the HTTP API does, until the result is not a retriable error. */
  RecordResult read(long offset, @Nullable Position token) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      List<RecordResult> results = new ArrayList<>();
      ClusterNode node = cluster.node(leader());
      var read = new ContractRead(name, 0, offset, 1, -1, token, false, false, 2_000);
      node.onDataShard(() -> {
        Runnable _ = node.records().read(read, results::add);
      });
      cluster.await("a read", () -> !results.isEmpty());
      RecordResult result = results.get(0);
      boolean isPending =
          (result instanceof RecordResult.Rejected rejected
                  && rejected.error().exception() instanceof RetriableException)
              || result instanceof RecordResult.Redirect;
      if (!isPending) {
        return result;
      }
      cluster.scheduler.runForMs(BACKOFF_MS);
    }
    throw new AssertionError("a read of %s at %d keeps failing".formatted(name, offset));
  }

  void deleteBelow(long offset) {
    if (offset >= idempotentEndOffset) {
      lastIdempotent = null; // no new replica need know a deleted batch, tiered or not
    }
    if (batches.stream().anyMatch(one -> one.baseOffset() < offset && offset <= one.lastOffset())) {
      // A new replica then starts without the earlier producers, as an untiered one does. If it has
      // only a producer's marker, it rejects the next sequence, as Kafka does, and the client gets
      // a new epoch.
      producers.values().removeIf(one -> hasOnlyMarkersFrom(offset, one.producerId()));
    }
    var request = AdminRequests.deleteRecords(name, 0, offset).setTimeoutMs(2_000);
    Function<DeleteRecordsResponseData, DeleteRecordsPartitionResult> first =
        response -> response.topics().iterator().next().partitions().iterator().next();
    DeleteRecordsResponseData response =
        call(
            this::leader,
            2,
            request,
            one -> Errors.forCode(first.apply(one).errorCode()),
            DeleteRecordsResponseData.class);
    StoryChecks.requireEqual(
        "the low watermark of " + name, first.apply(response).lowWatermark(), offset);
  }

  private boolean hasOnlyMarkersFrom(long offset, long producerId) {
    List<RecordBatch> kept =
        batches.stream()
            .filter(one -> one.producerId() == producerId && one.lastOffset() >= offset)
            .toList();
    return !kept.isEmpty() && kept.stream().allMatch(RecordBatch::isControlBatch);
  }
}
