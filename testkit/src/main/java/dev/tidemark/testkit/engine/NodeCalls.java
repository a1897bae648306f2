package dev.tidemark.testkit.engine;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.partition.request.LostTailAccess;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.RequestEncoder;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.call.Caller;
import dev.tidemark.testkit.LostTail;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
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
final class NodeCalls {
  private static final String HOST = "127.0.0.1";
  static final String CLIENT_ID = "tidemark-testkit";
  private static final int TIMEOUT_MS = 10_000;

  /** Arbitrary; each connection carries one request. */
  private static final int CORRELATION_ID = 1;

  private final Caller caller;
  private final int port;

  NodeCalls(Caller caller, int port) {
    this.caller = caller;
    this.port = port;
  }

  void createTopic(String name, int partitions, int replicas, Map<String, String> configs)
      throws IOException {
    var request = AdminRequests.createTopic(name, partitions, replicas, configs);
    alter(request.setTimeoutMs(TIMEOUT_MS), 7, topic -> "topic " + topic + " cannot be created");
  }

  void deleteTopics(Set<String> names) throws IOException {
    var request = AdminRequests.deleteTopics(names, 6).setTimeoutMs(TIMEOUT_MS);
    for (var one : AdminErrors.of(send(ApiKeys.DELETE_TOPICS, (short) 6, request))) {
      if (one.error() != Errors.UNKNOWN_TOPIC_OR_PARTITION) {
        require(
            "topic " + one.resource() + " cannot be deleted", one.error().code(), one.message());
      }
    }
  }

  void promote(String topic) throws IOException {
    var request =
        AdminRequests.alterConfig(
            ConfigResource.Type.TOPIC, topic, TopicLink.STATE, TopicLink.State.WRITABLE.word());
    alter(request, 1, name -> "topic " + name + " cannot be promoted");
  }

  void alterConfig(ConfigResource.Type type, String name, String key, String value)
      throws IOException {
    var request = AdminRequests.alterConfig(type, name, key, value);
    alter(request, 1, cluster -> key + "=" + value + " was rejected");
  }

  /** Reorders the replicas; the first becomes the preferred leader. */
  void reorder(String topic, int partition, List<Integer> replicas) throws IOException {
    String failure =
        "the replicas of %s-%d cannot be set to %s".formatted(topic, partition, replicas);
    var request = AdminRequests.reassign(topic, partition, replicas).setTimeoutMs(TIMEOUT_MS);
    alter(request, 0, resource -> failure);
  }

  void elect(String topic, int partition, boolean unclean) throws IOException {
    var request = AdminRequests.elect(unclean, topic, partition).setTimeoutMs(TIMEOUT_MS);
    alter(request, 2, resource -> "no leader could be elected for " + topic + "-" + partition);
  }

  /** Throws for the first error, with the text that {@code failure} gives for its resource. */
  private void alter(ApiMessage request, int version, UnaryOperator<String> failure)
      throws IOException {
    for (var one :
        AdminErrors.of(send(ApiKeys.forId(request.apiKey()), (short) version, request))) {
      if (one.error() != Errors.ELECTION_NOT_NEEDED) {
        require(failure.apply(one.resource()), one.error().code(), one.message());
      }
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
    ApiMessage _ = send(ApiKeys.FIND_COORDINATOR, (short) 3, request);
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
        .map(entry ->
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
      String _ =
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
