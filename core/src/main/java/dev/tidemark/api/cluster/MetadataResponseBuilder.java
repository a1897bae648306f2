package dev.tidemark.api.cluster;

import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.api.ClusterNodes;
import dev.tidemark.api.LeaderRouting;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.request.KeyedCollections;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/** Builds the response to one Metadata request. */
final class MetadataResponseBuilder {
  private static final short FIRST_VERSION_WITH_CLUSTER_OPERATIONS = 8;
  private static final short LAST_VERSION_WITH_CLUSTER_OPERATIONS = 10;

  private final ClusterNodes nodes;
  private final LeaderRouting routing;
  private final Request request;
  private final boolean wantsRecordedLeaders;
  private final ListenerName listener;
  private final short version;
  private final boolean topicOperations;
  private final boolean clusterOperations;

  MetadataResponseBuilder(ClusterNodes nodes, LeaderRouting routing, Request request) {
    MetadataRequestData data = request.data(MetadataRequestData.class);
    this.nodes = nodes;
    this.routing = routing;
    this.request = request;
    this.wantsRecordedLeaders = PrivateField.RECORDED_LEADERS.isIn(data);
    this.listener = request.client().listenerName();
    this.version = request.version();
    this.topicOperations = data.includeTopicAuthorizedOperations();
    this.clusterOperations =
        data.includeClusterAuthorizedOperations()
            && version >= FIRST_VERSION_WITH_CLUSTER_OPERATIONS
            && version <= LAST_VERSION_WITH_CLUSTER_OPERATIONS;
  }

  MetadataResponseData ofDescribed(List<MetadataResponseTopic> topics) {
    MetadataResponseData response = brokers();
    KeyedCollections.reserve(response.topics(), topics.size());
    topics.forEach(response.topics()::add);
    return routed(response);
  }

  /** {@code deniedCreations} are the missing topics that the client may not create. */
  MetadataResponseData of(List<MetadataRequestTopic> topics, Set<String> deniedCreations) {
    MetadataResponseData response = brokers();
    for (MetadataRequestTopic requested : topics) {
      MetadataResponseTopic topic = lookUp(requested);
      if (topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
          && deniedCreations.contains(topic.name())) {
        topic.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
      }
      response.topics().add(topic);
    }
    return routed(response);
  }

  /**
   * A broker that sends a client elsewhere names itself as no leader. It still lists its address,
   * since clients replace their list of brokers, and all others may be down.
   */
  private MetadataResponseData routed(MetadataResponseData response) {
    if (!wantsRecordedLeaders
        && response.brokers().size() > 1
        && response.topics().stream().anyMatch(topic -> !topic.partitions().isEmpty())
        && routing.sendElsewhere(request, !lacksOnlyATopic(response))) {
      if (LeaderRouting.returnsToItsLastLeader(request)) {
        listUnderAlias(response);
      }
      response.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(partition -> partition.leaderId() == nodes.nodeId())
          .forEach(one -> one.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code()).setLeaderId(-1));
    }
    return response;
  }

  private void listUnderAlias(MetadataResponseData response) {
    MetadataResponseBroker self = response.brokers().find(nodes.nodeId());
    if (self != null) {
      response.brokers().remove(self);
      response.brokers().add(self.setNodeId(LeaderRouting.aliasOf(nodes.nodeId())));
    }
    if (response.controllerId() == nodes.nodeId()) {
      response.setControllerId(response.brokers().iterator().next().nodeId());
    }
  }

  /** Such a client asks every second although it has all its leaders, and this broker is one. */
  private boolean lacksOnlyATopic(MetadataResponseData response) {
    short unknown = Errors.UNKNOWN_TOPIC_OR_PARTITION.code();
    if (response.topics().stream().noneMatch(topic -> topic.errorCode() == unknown)) {
      return false;
    }
    Set<Integer> leaders =
        response.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .map(MetadataResponsePartition::leaderId)
            .collect(Collectors.toSet());
    return leaders.contains(nodes.nodeId()) && !leaders.contains(-1);
  }

  private MetadataResponseTopic lookUp(MetadataRequestTopic requested) {
    String name = requested.name();
    boolean byId = name == null || !requested.topicId().equals(Uuid.ZERO_UUID);
    TopicImage topic =
        byId
            ? nodes.image().topics().getTopic(requested.topicId())
            : nodes.image().topics().getTopic(name);
    if (topic != null) {
      return describe(topic);
    }
    MetadataResponseTopic unknown =
        new MetadataResponseTopic()
            .setName(name)
            .setTopicId(requested.topicId())
            .setTopicAuthorizedOperations(AuthorizedOperations.OMITTED);
    if (byId) {
      return unknown.setErrorCode(
          requested.topicId().equals(Uuid.ZERO_UUID)
              ? Errors.INVALID_REQUEST.code()
              : Errors.UNKNOWN_TOPIC_ID.code());
    }
    unknown.setIsInternal(Topic.isInternal(name));
    return unknown.setErrorCode(
        Topic.isValid(name)
            ? Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
            : Errors.INVALID_TOPIC_EXCEPTION.code());
  }

  MetadataResponseTopic describe(TopicImage topic) {
    MetadataResponseTopic result =
        new MetadataResponseTopic()
            .setErrorCode(Errors.NONE.code())
            .setName(topic.name())
            .setTopicId(topic.id())
            .setIsInternal(Topic.isInternal(topic.name()))
            .setTopicAuthorizedOperations(AuthorizedOperations.topic(topicOperations));
    List<MetadataResponsePartition> partitions = new ArrayList<>(topic.partitions().size());
    for (int id = 0; partitions.size() < topic.partitions().size(); id++) {
      PartitionRegistration partition = topic.partitions().get(id);
      if (partition != null) {
        partitions.add(partition(topic.name(), id, partition));
      }
    }
    return result.setPartitions(partitions);
  }

  private MetadataResponsePartition partition(
      String topic, int id, PartitionRegistration partition) {
    MetadataResponsePartition result =
        new MetadataResponsePartition()
            .setPartitionIndex(id)
            .setLeaderId(partition.leader)
            .setLeaderEpoch(partition.leaderEpoch)
            .setReplicaNodes(Replicas.toList(partition.replicas))
            .setIsrNodes(Replicas.toList(partition.isr))
            .setOfflineReplicas(nodes.offlineReplicas(topic, id, partition, listener));
    if (nodes.alive(partition.leader, listener) == null) {
      BrokerRegistration leader = nodes.image().cluster().broker(partition.leader);
      boolean isUnfenced = leader != null && !leader.fenced();
      Errors error =
          isUnfenced ? LegacyErrors.listenerNotFound(version) : Errors.LEADER_NOT_AVAILABLE;
      result.setErrorCode(error.code()).setLeaderId(-1);
    } else if (!nodes.isServed(topic, id, partition, listener)
        || (!wantsRecordedLeaders && routing.withholdsLeader(topic, id, partition))) {
      result.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code()).setLeaderId(-1);
    }
    return result;
  }

  private MetadataResponseData brokers() {
    MetadataResponseData response =
        new MetadataResponseData()
            .setClusterId(nodes.clusterId())
            .setControllerId(nodes.controllerId(listener))
            .setClusterAuthorizedOperations(AuthorizedOperations.cluster(clusterOperations));
    for (ClusterNodes.BrokerNode broker : listedBrokers()) {
      Node node = broker.node();
      response
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()));
    }
    return response;
  }

  /**
   * The unfenced brokers and this one, which is known to be alive, or all if none is unfenced. The
   * last broker still responds while it shuts down, and any broker may start first.
   */
  private List<ClusterNodes.BrokerNode> listedBrokers() {
    List<ClusterNodes.BrokerNode> all = nodes.all(listener, true);
    return all.stream().allMatch(ClusterNodes.BrokerNode::fenced)
        ? all
        : all.stream().filter(one -> !one.fenced() || one.node().id() == nodes.nodeId()).toList();
  }
}
