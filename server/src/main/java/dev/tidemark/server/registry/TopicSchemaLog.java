package dev.tidemark.server.registry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static org.apache.kafka.common.protocol.Errors.CLUSTER_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.NONE;

import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.protocol.field.ExpectedEnd;
import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaLog;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.LocalConnection;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** Reads and writes {@code _schemas} at its leader, with this node's own permissions. */
final class TopicSchemaLog implements SchemaLog, AutoCloseable {
  private static final int LIST_OFFSETS_VERSION = 7;
  private static final int FETCH_VERSION = 13;

  /** A silent leader is given up after this long, since the metadata may name another by then. */
  private static final int CALL_TIMEOUT_MS = 3_000;

  private static final String CLIENT_ID = "tidemark-schemas";

  private final LocalBroker local;
  private final ManagedTopic topic;
  private final Caller self;
  private final Caller others;

  TopicSchemaLog(LocalBroker local) {
    this.local = local;
    this.self = LocalConnection.ownCaller(local);
    this.topic = new ManagedTopic(local, self);
    this.others = local.callers().keepingConnectionsToBrokers();
  }

  @Override
  public String knownTopicId() {
    TopicImage known = local.metadata().topics().getTopic(TOPIC);
    return known == null ? "" : known.id().toString();
  }

  @Override
  public ReadPoint readPoint(Deadline deadline) throws IOException {
    MetadataImage image = topic.metadata(deadline);
    TopicImage known = image.topics().getTopic(TOPIC);
    if (known == null) {
      return ReadPoint.NO_TOPIC;
    }
    if (!SchemasTopic.configs(image).getOrDefault(RestoreField.CONFIG, "").isBlank()) {
      throw new IOException("it is being restored"); // a part of it would make schemas seem missing
    }
    int epoch = requireNonNull(known.partitions().get(0)).leaderEpoch;
    // A mirror's read point would need its source, which is down when the mirror matters most.
    boolean isMirror = LinkConfig.ofTopic(image, TOPIC).isMirror();
    String clientId = isMirror ? CLIENT_ID : CLIENT_ID + PrivateName.READ_POINTS_CLIENT.text();
    long end =
        listOffset(known.id(), epoch, ListOffsetsRequest.LATEST_TIMESTAMP, clientId, deadline);
    return new ReadPoint(known.id().toString(), epoch, end);
  }

  @Override
  public @Nullable Page read(ReadPoint point, long offset, int lastEpoch, Deadline deadline)
      throws IOException {
    Uuid id = Uuid.fromString(point.topicId());
    var position =
        new FetchPartition()
            .setCurrentLeaderEpoch(point.leaderEpoch())
            .setFetchOffset(offset)
            .setLastFetchedEpoch(lastEpoch)
            .setPartitionMaxBytes(FetchedPages.FETCH_BYTES);
    var request = new FetchRequestData();
    request.topics().add(new FetchTopic().setTopicId(id).setPartitions(List.of(position)));
    var response = (FetchResponseData) call(id, CLIENT_ID, request, FETCH_VERSION, deadline);
    check(response.errorCode(), null);
    if (response.responses().isEmpty()) {
      throw new IOException("a quota throttles the nodes' user");
    }
    var data = response.responses().get(0).partitions().get(0);
    boolean isOutOfRange = data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code();
    if (FetchResponse.isDivergingEpoch(data)
        || (isOutOfRange && offset > 0 && offset > point.endOffset())) {
      return null;
    }
    if (isOutOfRange) {
      return new Page(List.of(), startOffset(point, deadline), -1, true);
    }
    check(data.errorCode(), null);
    return FetchedPages.of(data, offset, lastEpoch);
  }

  private long startOffset(ReadPoint point, Deadline deadline) throws IOException {
    return listOffset(
        Uuid.fromString(point.topicId()),
        point.leaderEpoch(),
        ListOffsetsRequest.EARLIEST_TIMESTAMP,
        CLIENT_ID,
        deadline);
  }

  private long listOffset(Uuid id, int epoch, long timestamp, String clientId, Deadline deadline)
      throws IOException {
    var request = new ListOffsetsRequestData().setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID);
    request
        .topics()
        .add(
            new ListOffsetsTopic()
                .setName(TOPIC)
                .setPartitions(
                    List.of(
                        new ListOffsetsPartition()
                            .setCurrentLeaderEpoch(epoch)
                            .setTimestamp(timestamp))));
    var response =
        (ListOffsetsResponseData) call(id, clientId, request, LIST_OFFSETS_VERSION, deadline);
    var result = response.topics().get(0).partitions().get(0);
    check(result.errorCode(), null);
    return result.offset();
  }

  @Override
  public void prepareWrite(Deadline deadline) throws IOException {
    topic.prepareWrite(deadline);
  }

  @Override
  public boolean append(ReadPoint point, List<Entry> entries, Deadline deadline)
      throws IOException {
    long nowMs = System.currentTimeMillis();
    SimpleRecord[] records =
        entries.stream()
            .map(one ->
                new SimpleRecord(
                    nowMs,
                    one.key().getBytes(UTF_8),
                    one.value() == null ? null : one.value().getBytes(UTF_8)))
            .toArray(SimpleRecord[]::new);
    Uuid id = Uuid.fromString(point.topicId());
    var request =
        new ExpectedEnd(point.leaderEpoch(), point.endOffset())
            .request(id, MemoryRecords.withRecords(Compression.NONE, records), CALL_TIMEOUT_MS);
    var response =
        (ProduceResponseData) call(id, CLIENT_ID, request, ExpectedEnd.VERSION, deadline);
    var result = response.responses().iterator().next().partitionResponses().get(0);
    if (result.errorCode() == ExpectedEnd.MISMATCH.code()) {
      return false;
    }
    check(result.errorCode(), result.errorMessage());
    return true;
  }

  private ApiMessage call(
      Uuid topicId, String clientId, ApiMessage request, int version, Deadline deadline)
      throws IOException {
    MetadataImage image = local.metadata();
    PartitionRegistration partition = image.topics().getPartition(topicId, 0);
    if (partition == null || !partition.hasLeader()) {
      throw new IOException("it has no leader");
    }
    int timeoutMs = Math.min(CALL_TIMEOUT_MS, deadline.remainingMs());
    if (partition.leader == local.config().nodeId()) {
      return self.call("", 0, clientId, request, version, timeoutMs);
    }
    BrokerRegistration broker = image.cluster().broker(partition.leader);
    Node leader =
        broker == null
            ? null
            : InterBrokerListener.of(broker, local.config().cluster().interBrokerListener());
    if (leader == null) {
      throw new IOException("its leader's address is unknown");
    }
    return others.call(leader.host(), leader.port(), clientId, request, version, timeoutMs);
  }

  private static void check(short code, @Nullable String message) throws IOException {
    Errors error = Errors.forCode(code);
    String cause = requireNonNullElse(message, error.name()).replaceFirst("\\.$", "");
    switch (error) {
      case NONE -> {}
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE ->
          throw RegistryError.INVALID_SCHEMA.because(
              "The change is larger than max.message.bytes of " + TOPIC + " allows. Raise that.");
      case POLICY_VIOLATION -> throw RegistryError.NOT_PERMITTED.because(cause + ".");
      case TOPIC_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED ->
          throw RegistryError.UNAVAILABLE.because(
              "This node may not use " + TOPIC + ". Add the nodes' user to super.users.");
      default -> throw new IOException(cause);
    }
  }

  @Override
  public void close() {
    others.close();
  }
}
