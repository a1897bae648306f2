package dev.tidemark.api;

import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Adds the current leader and its address to responses for clients that used the wrong broker or a
 * stale leader epoch, so that they can retry without a metadata refresh or a backoff (KIP-951).
 * Owned by the data shard.
 */
public final class CurrentLeaders {
  private static final short FIRST_PRODUCE_VERSION = 10;
  private static final short FIRST_FETCH_VERSION = 16;

  private final MetadataView view;
  private final int nodeId;

  /**
   * {@code nodeId} is this node, which is never reported as the leader because it has just rejected
   * the request.
   */
  public CurrentLeaders(MetadataView view, int nodeId) {
    this.view = view;
    this.nodeId = nodeId;
  }

  /** The number of partitions in the cluster. Visits every topic. */
  public int partitionCount() {
    return view.image().topics().topicsById().values().stream()
        .mapToInt(topic -> topic.partitions().size())
        .sum();
  }

  /** Adds the current leaders to a Produce response. */
  public void addTo(Request request, ProduceResponseData response) {
    if (request.version() < FIRST_PRODUCE_VERSION) {
      return;
    }
    LeaderLookup lookup = new LeaderLookup(request.client().listenerName());
    for (TopicProduceResponse topic : response.responses()) {
      for (PartitionProduceResponse one : topic.partitionResponses()) {
        Leader leader = lookup.leader(one.errorCode(), topic.name(), topic.topicId(), one.index());
        if (leader != null) {
          one.currentLeader().setLeaderId(leader.node().id()).setLeaderEpoch(leader.epoch());
        }
      }
    }
    for (Node node : lookup.nodes()) {
      response
          .nodeEndpoints()
          .add(
              new ProduceResponseData.NodeEndpoint()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()));
    }
  }

  /**
   * Adds the current leaders to a Fetch response. The versions that support this identify topics by
   * id.
   */
  public void addTo(Request request, FetchResponseData response) {
    if (request.version() < FIRST_FETCH_VERSION) {
      return;
    }
    LeaderLookup lookup = new LeaderLookup(request.client().listenerName());
    for (FetchableTopicResponse topic : response.responses()) {
      for (PartitionData one : topic.partitions()) {
        Leader leader = lookup.leader(one.errorCode(), "", topic.topicId(), one.partitionIndex());
        if (leader != null) {
          one.currentLeader().setLeaderId(leader.node().id()).setLeaderEpoch(leader.epoch());
        }
      }
    }
    for (Node node : lookup.nodes()) {
      response
          .nodeEndpoints()
          .add(
              new FetchResponseData.NodeEndpoint()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()));
    }
  }

  /** Sets the leader of each partition that has another one; -1 if it is unknown. */
  public void addTo(Request request, ShareFetchResponseData response) {
    LeaderLookup lookup = new LeaderLookup(request.client().listenerName());
    for (var topic : response.responses()) {
      for (var one : topic.partitions()) {
        if (one.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
          Leader leader = lookup.leader(one.errorCode(), "", topic.topicId(), one.partitionIndex());
          one.currentLeader()
              .setLeaderId(leader == null ? -1 : leader.node().id())
              .setLeaderEpoch(leader == null ? -1 : leader.epoch());
        }
      }
    }
    lookup
        .nodes()
        .forEach(node ->
            response
                .nodeEndpoints()
                .add(
                    new ShareFetchResponseData.NodeEndpoint()
                        .setNodeId(node.id())
                        .setHost(node.host())
                        .setPort(node.port())
                        .setRack(node.rack())));
  }

  /** Sets the leader of each partition that has another one; -1 if it is unknown. */
  public void addTo(Request request, ShareAcknowledgeResponseData response) {
    LeaderLookup lookup = new LeaderLookup(request.client().listenerName());
    for (var topic : response.responses()) {
      for (var one : topic.partitions()) {
        if (one.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
          Leader leader = lookup.leader(one.errorCode(), "", topic.topicId(), one.partitionIndex());
          one.currentLeader()
              .setLeaderId(leader == null ? -1 : leader.node().id())
              .setLeaderEpoch(leader == null ? -1 : leader.epoch());
        }
      }
    }
    lookup
        .nodes()
        .forEach(node ->
            response
                .nodeEndpoints()
                .add(
                    new ShareAcknowledgeResponseData.NodeEndpoint()
                        .setNodeId(node.id())
                        .setHost(node.host())
                        .setPort(node.port())
                        .setRack(node.rack())));
  }

  private record Leader(Node node, int epoch) {}

  /** Looks up the leaders for one response, and collects their distinct brokers. */
  private final class LeaderLookup {
    private final ListenerName listener;
    private Map<Integer, Node> nodes = Map.of(); // stays empty for most responses

    LeaderLookup(ListenerName listener) {
      this.listener = listener;
    }

    Collection<Node> nodes() {
      return nodes.values();
    }

    /** Returns null unless the error is about leadership and the leader is known. */
    @Nullable Leader leader(short error, String topic, Uuid topicId, int index) {
      boolean isLeaderError =
          error == Errors.NOT_LEADER_OR_FOLLOWER.code()
              || error == Errors.FENCED_LEADER_EPOCH.code();
      Leader leader = isLeaderError ? find(topic, topicId, index, listener) : null;
      if (leader != null) {
        nodes = nodes.isEmpty() ? new TreeMap<>() : nodes;
        nodes.put(leader.node().id(), leader.node());
      }
      return leader;
    }
  }

  /**
   * Returns the partition's leader, or null if there is none, if this node leads, or if the leader
   * lacks the listener.
   */
  private @Nullable Leader find(String name, Uuid id, int index, ListenerName listener) {
    MetadataImage image = view.image();
    TopicImage named = Uuid.ZERO_UUID.equals(id) ? image.topics().getTopic(name) : null;
    PartitionRegistration partition = view.partition(named == null ? id : named.id(), index);
    if (partition == null || partition.leader == nodeId) {
      return null;
    }
    BrokerRegistration broker = image.cluster().broker(partition.leader);
    Node node = broker == null ? null : broker.node(listener.value()).orElse(null);
    return node == null ? null : new Leader(node, partition.leaderEpoch);
  }
}
