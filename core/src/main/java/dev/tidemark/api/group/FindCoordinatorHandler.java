package dev.tidemark.api.group;

import dev.tidemark.api.ClusterNodes;
import dev.tidemark.api.CoordinatorProofs;
import dev.tidemark.api.LeaderRouting;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.topic.AutoTopicCreation;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.share.SharePartitionKey;
import org.jspecify.annotations.Nullable;

/**
 * FindCoordinator: the leader of the partition that owns a group, a transactional id or a share
 * partition. Supports batched keys (KIP-699).
 */
public final class FindCoordinatorHandler implements RequestHandler {
  private static final short FIRST_BATCHED_VERSION = 4;
  private static final short FIRST_SHARE_VERSION = 6;

  private final ClusterNodes nodes;
  private final LeaderRouting routing;
  private final CoordinatorProofs proofs;
  private final AutoTopicCreation creation;
  private final GroupCoordination groups;

  public FindCoordinatorHandler(
      ClusterNodes nodes,
      LeaderRouting routing,
      CoordinatorProofs proofs,
      AutoTopicCreation creation,
      GroupCoordination groups) {
    this.nodes = nodes;
    this.routing = routing;
    this.proofs = proofs;
    this.creation = creation;
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    FindCoordinatorRequestData data = request.data(FindCoordinatorRequestData.class);
    if (data.keyType() == CoordinatorType.SHARE.id() && request.version() < FIRST_SHARE_VERSION) {
      throw new InvalidRequestException("Share coordinators need version 6 of FindCoordinator.");
    }
    String topic = topicOf(data.keyType());
    boolean isNeeded =
        data.keyType() != CoordinatorType.SHARE.id()
            || data.coordinatorKeys().stream().anyMatch(key -> shareKey(key) != null);
    if (topic != null && isNeeded && mayCreate(topic)) {
      creation.createWithinLimit(
          List.of(topic), () -> request.runContinuation(() -> respond(request, data)));
    } else {
      respond(request, data);
    }
  }

  private static @Nullable String topicOf(byte keyType) {
    if (keyType == CoordinatorType.GROUP.id()) {
      return Topic.GROUP_METADATA_TOPIC_NAME;
    }
    if (keyType == CoordinatorType.SHARE.id()) {
      return Topic.SHARE_GROUP_STATE_TOPIC_NAME;
    }
    return keyType == CoordinatorType.TRANSACTION.id() ? Topic.TRANSACTION_STATE_TOPIC_NAME : null;
  }

  private boolean mayCreate(String topic) {
    return ClusterFeatures.supportsInternalTopic(nodes.image(), topic);
  }

  private String missingTopicReason(String topic) {
    boolean isShared = topic.equals(Topic.SHARE_GROUP_STATE_TOPIC_NAME);
    if (isShared && !mayCreate(topic)) {
      return "Share groups need share.version 1. Upgrade all nodes, then run 'tidemark feature upgrade'.";
    }
    if (!mayCreate(topic)) {
      return "Transactions need every registered broker to be newer than 0.1.0 (commit 57ce7a5). Upgrade or unregister the others.";
    }
    if (creation.isPending(topic) && creation.failureOf(topic) == null) {
      return topic + " is being created; try again.";
    }
    String prefix =
        topic.equals(Topic.GROUP_METADATA_TOPIC_NAME)
            ? "offsets.topic"
            : isShared ? "share.coordinator.state.topic" : "transaction.state.log";
    return "%s could not be created. It needs as many registered brokers as %s.replication.factor; the broker's log has the cause."
        .formatted(topic, prefix);
  }

  private void respond(Request request, FindCoordinatorRequestData data) {
    if (data.keyType() == CoordinatorType.GROUP.id() && groups.mayHaveGroups()) {
      // Wait for the group coordinator to start, so that the client's next request finds the groups
      // loaded.
      groups.whenStarted(() -> request.runContinuation(() -> findAll(request, data)));
    } else {
      findAll(request, data);
    }
  }

  private void findAll(Request request, FindCoordinatorRequestData data) {
    ListenerName listener = request.client().listenerName();
    FindCoordinatorResponseData response = new FindCoordinatorResponseData();
    if (request.version() >= FIRST_BATCHED_VERSION) {
      for (String key : data.coordinatorKeys()) {
        Coordinator found = find(data.keyType(), key, listener);
        boolean isFound = found.errorCode() == Errors.NONE.code();
        response.coordinators().add(isFound ? found.setErrorMessage(null) : found);
      }
    } else {
      Coordinator found = find(data.keyType(), data.key(), listener);
      response
          .setErrorCode(found.errorCode())
          .setErrorMessage(found.errorMessage())
          .setNodeId(found.nodeId())
          .setHost(found.host())
          .setPort(found.port());
    }
    if (nodes.image().cluster().brokers().size() > 1) {
      routing.sendElsewhere(request, true);
    }
    request.respond(response);
  }

  private Coordinator find(byte keyType, String key, ListenerName listener) {
    String name = topicOf(keyType);
    if (name == null) {
      return errorResult(
          key, Errors.INVALID_REQUEST, "There are no coordinators of type " + keyType);
    }
    String placed = keyType == CoordinatorType.SHARE.id() ? shareKey(key) : key;
    if (placed == null) {
      return errorResult(key, Errors.INVALID_REQUEST, "The key must be group:topicId:partition.");
    }
    TopicImage topic = nodes.image().topics().getTopic(name);
    if (topic == null) {
      return errorResult(key, Errors.COORDINATOR_NOT_AVAILABLE, missingTopicReason(name));
    }
    int id = Utils.abs(placed.hashCode()) % topic.partitions().size();
    PartitionRegistration partition = topic.partitions().get(id);
    Node node = partition == null ? null : nodes.alive(partition.leader, listener);
    if (partition == null || node == null) {
      return errorResult(
          key,
          Errors.COORDINATOR_NOT_AVAILABLE,
          "%s-%d has no leader on listener %s.".formatted(name, id, listener.value()));
    }
    if (routing.withholdsLeader(name, id, partition)) {
      proofs.onWithheld(new TopicPartition(name, id));
      return errorResult(
          key,
          Errors.COORDINATOR_NOT_AVAILABLE,
          "Broker %d cannot prove that it still leads %s-%d.".formatted(node.id(), name, id));
    }
    return new Coordinator()
        .setKey(key)
        .setNodeId(node.id())
        .setHost(node.host())
        .setPort(node.port())
        .setErrorMessage(Errors.NONE.message());
  }

  /** The canonical form of a share partition's key; null if it is invalid. */
  private static @Nullable String shareKey(String key) {
    try {
      return SharePartitionKey.getInstance(key).asCoordinatorKey();
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static Coordinator errorResult(String key, Errors error, String message) {
    return new Coordinator()
        .setKey(key)
        .setErrorCode(error.code())
        .setErrorMessage(message)
        .setNodeId(-1)
        .setHost("")
        .setPort(-1);
  }
}
