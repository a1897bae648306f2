package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.HostPort;
import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A link's source with old API versions and one partition. Like Kafka with an old message format,
 * it keeps no leader epoch cache.
 */
final class OldBroker implements Connection.Listener {
  static final String TOPIC = "t";
  static final int EPOCH = 3;
  private static final String HOST = "old";
  private static final int RESPONSE_MS = 20;

  final Map<ApiKeys, Integer> highestVersions =
      new EnumMap<>(
          Map.of(
              ApiKeys.API_VERSIONS,
              0,
              ApiKeys.METADATA,
              7,
              ApiKeys.FETCH,
              11,
              ApiKeys.LIST_OFFSETS,
              5,
              ApiKeys.OFFSET_FOR_LEADER_EPOCH,
              3));

  /** By last offset. */
  final NavigableMap<Long, ByteBuffer> batches = new TreeMap<>();

  long startOffset;
  int maxFetchBytes = 1 << 16;
  private final ClusterDriver mirror;
  private final SimShard shard;

  OldBroker(ClusterDriver mirror) {
    this.mirror = mirror;
    this.shard = new SimNode(HOST, mirror.cluster().network, 1, 0, 0).newShard("data");
    mirror.cluster().network.listen(shard, ClusterNode.PORT, "PLAINTEXT", connection -> this);
    for (ClusterNode node : mirror.cluster().brokers()) {
      node.linkFiles().put(LinkedClusters.LINK, List.of(new HostPort(HOST, ClusterNode.PORT)));
    }
    assertThat(LinkedClusters.setLink(mirror, LinkConfig.CLUSTER_ID, HOST)).isEqualTo(Errors.NONE);
  }

  void createMirror(String... configs) {
    List<String> all = new ArrayList<>(List.of(configs));
    TopicLink.NONE
        .mirrorConfigs(LinkedClusters.LINK, Uuid.ZERO_UUID)
        .forEach((key, value) -> all.addAll(List.of(key, value)));
    mirror.create(TOPIC, LinkedClusters.ALL, all.toArray(String[]::new));
  }

  void add(MemoryRecords records) {
    for (var batch : records.batches()) {
      ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
      batch.writeTo(bytes);
      batches.put(batch.lastOffset(), bytes.flip());
    }
  }

  long endOffset() {
    return batches.isEmpty() ? startOffset : batches.lastKey() + 1;
  }

  @Override
  public void onFrame(Connection connection, InboundFrame frame) {
    ByteBuffer bytes = frame.buffer();
    RequestHeader header = RequestHeader.parse(bytes);
    short version = header.apiVersion();
    assertThat((int) version).isLessThanOrEqualTo(highestVersions.get(header.apiKey()));
    var body = new ByteBufferAccessor(bytes);
    ApiMessage response =
        switch (header.apiKey()) {
          case API_VERSIONS -> versions();
          case METADATA -> metadata();
          case FETCH -> fetch(new FetchRequestData(body, version));
          case LIST_OFFSETS -> offsets(new ListOffsetsRequestData(body, version));
          default -> unknownEpoch();
        };
    frame.release();
    var encoded =
        ResponseEncoder.encode(header.apiKey(), version, header.correlationId(), response);
    var _ = shard.timers().schedule(RESPONSE_MS, () -> connection.send(encoded));
  }

  private ApiMessage versions() {
    var response = new ApiVersionsResponseData();
    highestVersions.forEach((api, highest) ->
        response
            .apiKeys()
            .add(
                new ApiVersionsResponseData.ApiVersion()
                    .setApiKey(api.id)
                    .setMaxVersion(highest.shortValue())));
    return response;
  }

  private static ApiMessage metadata() {
    var broker = new MetadataResponseData.MetadataResponseBroker().setHost(HOST);
    var topic = new MetadataResponseData.MetadataResponseTopic().setName(TOPIC);
    topic
        .partitions()
        .add(new MetadataResponseData.MetadataResponsePartition().setLeaderEpoch(EPOCH));
    var response = new MetadataResponseData().setClusterId(HOST);
    response.brokers().add(broker.setPort(ClusterNode.PORT));
    response.topics().add(topic);
    return response;
  }

  /** The last batch may be incomplete. */
  private ApiMessage fetch(FetchRequestData request) {
    long offset = request.topics().get(0).partitions().get(0).fetchOffset();
    ByteBuffer bytes = ByteBuffer.allocate(maxFetchBytes);
    for (ByteBuffer batch : batches.tailMap(offset).values()) {
      bytes.put(batch.slice(0, Math.min(batch.limit(), bytes.remaining())));
    }
    Errors error =
        offset < startOffset || offset > endOffset() ? Errors.OFFSET_OUT_OF_RANGE : Errors.NONE;
    var partition =
        new FetchResponseData.PartitionData()
            .setErrorCode(error.code())
            .setHighWatermark(endOffset())
            .setLogStartOffset(startOffset)
            .setRecords(MemoryRecords.readableRecords(bytes.flip()));
    var topic = new FetchResponseData.FetchableTopicResponse().setTopic(TOPIC);
    return new FetchResponseData().setResponses(List.of(topic.setPartitions(List.of(partition))));
  }

  private ApiMessage offsets(ListOffsetsRequestData request) {
    long timestamp = request.topics().get(0).partitions().get(0).timestamp();
    var partition =
        new ListOffsetsResponseData.ListOffsetsPartitionResponse()
            .setOffset(
                timestamp == ListOffsetsRequest.LATEST_TIMESTAMP ? endOffset() : startOffset);
    var topic = new ListOffsetsResponseData.ListOffsetsTopicResponse().setName(TOPIC);
    return new ListOffsetsResponseData()
        .setTopics(List.of(topic.setPartitions(List.of(partition))));
  }

  private static ApiMessage unknownEpoch() {
    var topic = new OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult().setTopic(TOPIC);
    topic.partitions().add(new OffsetForLeaderEpochResponseData.EpochEndOffset());
    var response = new OffsetForLeaderEpochResponseData();
    response.topics().add(topic);
    return response;
  }

  @Override
  public void onDrained(Connection connection) {}

  @Override
  public void onClosed(Connection connection) {}
}
