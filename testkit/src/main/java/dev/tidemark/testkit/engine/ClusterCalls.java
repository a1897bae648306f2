package dev.tidemark.testkit.engine;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.partition.LostTailAccess;
import dev.tidemark.protocol.LostTailField;
import dev.tidemark.protocol.RequestEncoder;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.server.call.Caller;
import dev.tidemark.testkit.LostTail;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/**
 * Sends admin requests directly to one node. Starting Kafka's admin client would take longer than
 * the request.
 */
final class ClusterCalls {
  private static final String HOST = "127.0.0.1";
  static final String CLIENT_ID = "tidemark-testkit";
  private static final int TIMEOUT_MS = 10_000;

  /** Arbitrary; each connection carries one request. */
  private static final int CORRELATION_ID = 1;

  private final Caller caller;
  private final int port;

  ClusterCalls(Caller caller, int port) {
    this.caller = caller;
    this.port = port;
  }

  void createTopic(String name, int partitions, int replicas, Map<String, String> configs)
      throws IOException {
    var topicConfigs = new CreateTopicsRequestData.CreatableTopicConfigCollection();
    configs.forEach(
        (key, value) ->
            topicConfigs.add(
                new CreateTopicsRequestData.CreatableTopicConfig().setName(key).setValue(value)));
    var topics = new CreateTopicsRequestData.CreatableTopicCollection();
    topics.add(
        new CreateTopicsRequestData.CreatableTopic()
            .setName(name)
            .setNumPartitions(partitions)
            .setReplicationFactor((short) replicas)
            .setConfigs(topicConfigs));
    var request = new CreateTopicsRequestData().setTopics(topics).setTimeoutMs(TIMEOUT_MS);
    var response = (CreateTopicsResponseData) send(ApiKeys.CREATE_TOPICS, (short) 7, request);
    for (CreatableTopicResult result : response.topics()) {
      require("topic " + name + " cannot be created", result.errorCode(), result.errorMessage());
    }
  }

  void deleteTopics(Set<String> names) throws IOException {
    var request =
        new DeleteTopicsRequestData()
            .setTopics(
                names.stream()
                    .map(name -> new DeleteTopicsRequestData.DeleteTopicState().setName(name))
                    .toList())
            .setTimeoutMs(TIMEOUT_MS);
    var response = (DeleteTopicsResponseData) send(ApiKeys.DELETE_TOPICS, (short) 6, request);
    for (DeletableTopicResult result : response.responses()) {
      require(
          "topic " + result.name() + " cannot be deleted",
          result.errorCode(),
          result.errorMessage());
    }
  }

  void alterClusterConfig(String key, String value) throws IOException {
    var configs = new IncrementalAlterConfigsRequestData.AlterableConfigCollection();
    configs.add(
        new IncrementalAlterConfigsRequestData.AlterableConfig()
            .setName(key)
            .setValue(value)
            .setConfigOperation(AlterConfigOp.OpType.SET.id()));
    var resources = new IncrementalAlterConfigsRequestData.AlterConfigsResourceCollection();
    resources.add(
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName("")
            .setConfigs(configs));
    var request = new IncrementalAlterConfigsRequestData().setResources(resources);
    var response =
        (IncrementalAlterConfigsResponseData)
            send(ApiKeys.INCREMENTAL_ALTER_CONFIGS, (short) 1, request);
    for (AlterConfigsResourceResponse result : response.responses()) {
      require(key + "=" + value + " was rejected", result.errorCode(), result.errorMessage());
    }
  }

  void unregisterBroker(int id) throws IOException {
    var request = new UnregisterBrokerRequestData().setBrokerId(id);
    var response =
        (UnregisterBrokerResponseData) send(ApiKeys.UNREGISTER_BROKER, (short) 0, request);
    require(
        "broker " + id + " cannot be unregistered", response.errorCode(), response.errorMessage());
  }

  void findCoordinator(String key, CoordinatorType type) throws IOException {
    var request = new FindCoordinatorRequestData().setKey(key).setKeyType(type.id());
    ApiMessage unused = send(ApiKeys.FIND_COORDINATOR, (short) 3, request);
  }

  /**
   * Returns the epoch in which this controller leads the metadata quorum, or -1 if it does not
   * lead.
   */
  int quorumEpoch(int nodeId) throws IOException {
    var request = DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION);
    var response = (DescribeQuorumResponseData) send(ApiKeys.DESCRIBE_QUORUM, (short) 1, request);
    return response.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(quorum -> quorum.errorCode() == Errors.NONE.code() && quorum.leaderId() == nodeId)
        .mapToInt(DescribeQuorumResponseData.PartitionData::leaderEpoch)
        .findAny()
        .orElse(-1);
  }

  static void require(String failure, short code, @Nullable String message) {
    Errors error = Errors.forCode(code);
    if (error != Errors.NONE) {
      throw new IllegalArgumentException(
          failure + ": " + (message == null || message.isEmpty() ? error.message() : message));
    }
  }

  /** Sends one request and waits for the response. */
  ApiMessage send(ApiKeys api, short version, ApiMessage request) throws IOException {
    OutboundFrame frame = RequestEncoder.encode(api, version, CORRELATION_ID, CLIENT_ID, request);
    ByteBuffer reply =
        caller.send(HOST, port, ((OutboundFrame.Bytes) frame.parts().get(0)).buffer());
    return Frames.response(api, version, reply);
  }

  List<LostTail> lostTails() throws IOException {
    return lostTailEntries()
        .map(
            entry ->
                new LostTail(
                    entry.topic(),
                    entry.partition(),
                    entry.ofBroker(),
                    entry.startOffset(),
                    entry.endOffset(),
                    entry.records(),
                    entry.state() == LostTailEntry.State.EXACT))
        .toList();
  }

  void dropLostTails() throws IOException {
    for (LostTailEntry entry : lostTailEntries().toList()) {
      String unused =
          send(
              LostTailField.Call.CHANGE,
              "drop %s %d %s".formatted(entry.topic(), entry.partition(), entry.name()));
    }
  }

  private Stream<LostTailEntry> lostTailEntries() throws IOException {
    return send(LostTailField.Call.READ, "list")
        .lines()
        .skip(1) // the count
        .filter(line -> !line.startsWith(LostTailAccess.UNREAD))
        .map(LostTailEntry::parse);
  }

  private String send(LostTailField.Call call, String command) throws IOException {
    LostTailField.Result reply =
        call.parseResult(caller.send(HOST, port, call.frame(command, CLIENT_ID, CORRELATION_ID)));
    if (reply == null || !reply.succeeded()) {
      throw new IOException(
          "the broker rejected the lost tail request '%s': %s"
              .formatted(command, reply == null ? "no result in the response" : reply.text()));
    }
    return reply.text();
  }
}
