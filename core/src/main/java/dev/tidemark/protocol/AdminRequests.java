package dev.tidemark.protocol;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.jspecify.annotations.Nullable;

/**
 * Builds admin requests for callers that have no Kafka admin client. Timeouts keep the defaults of
 * Kafka's schemas. {@link AdminErrors} checks the responses.
 */
public final class AdminRequests {
  private static final int FIRST_DELETE_VERSION_WITH_IDS = 6;

  private AdminRequests() {}

  public static CreateTopicsRequestData createTopic(
      String name, int partitions, int replicas, Map<String, String> configs) {
    var topic =
        new CreatableTopic()
            .setName(name)
            .setNumPartitions(partitions)
            .setReplicationFactor((short) replicas);
    configs.forEach((key, value) ->
        topic.configs().add(new CreatableTopicConfig().setName(key).setValue(value)));
    var request = new CreateTopicsRequestData();
    request.topics().add(topic);
    return request;
  }

  /** Creates a topic whose partitions have the given replicas. */
  public static CreateTopicsRequestData createTopic(
      String name, List<List<Integer>> assignment, Map<String, String> configs) {
    CreateTopicsRequestData request = createTopic(name, -1, -1, configs);
    var assignments = request.topics().find(name).assignments();
    for (int i = 0; i < assignment.size(); i++) {
      assignments.add(
          new CreatableReplicaAssignment().setPartitionIndex(i).setBrokerIds(assignment.get(i)));
    }
    return request;
  }

  /** Deletes topics by name. The request's version decides which field carries the names. */
  public static DeleteTopicsRequestData deleteTopics(Collection<String> names, int version) {
    var request = new DeleteTopicsRequestData();
    return version < FIRST_DELETE_VERSION_WITH_IDS
        ? request.setTopicNames(List.copyOf(names))
        : request.setTopics(
            names.stream().map(name -> new DeleteTopicState().setName(name)).toList());
  }

  public static CreatePartitionsRequestData createPartitions(String topic, int total) {
    var request = new CreatePartitionsRequestData();
    request
        .topics()
        .add(new CreatePartitionsTopic().setName(topic).setCount(total).setAssignments(null));
    return request;
  }

  /** Reassigns a partition, or cancels its reassignment if {@code replicas} is null. */
  public static AlterPartitionReassignmentsRequestData reassign(
      String topic, int partition, @Nullable List<Integer> replicas) {
    return reassign(Collections.singletonMap(new TopicPartition(topic, partition), replicas));
  }

  public static AlterPartitionReassignmentsRequestData reassign(
      Map<TopicPartition, List<Integer>> replicas) {
    var request = new AlterPartitionReassignmentsRequestData();
    for (var ofTopic : byTopic(replicas.keySet()).entrySet()) {
      var topic = new ReassignableTopic().setName(ofTopic.getKey());
      for (int index : ofTopic.getValue()) {
        var partition = new ReassignablePartition().setPartitionIndex(index);
        partition.setReplicas(replicas.get(new TopicPartition(topic.name(), index)));
        topic.partitions().add(partition);
      }
      request.topics().add(topic);
    }
    return request;
  }

  public static ElectLeadersRequestData elect(boolean isUnclean, String topic, int partition) {
    return elect(isUnclean, List.of(new TopicPartition(topic, partition)));
  }

  public static ElectLeadersRequestData elect(
      boolean isUnclean, Collection<TopicPartition> partitions) {
    ElectionType type = isUnclean ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
    var request = new ElectLeadersRequestData().setElectionType(type.value);
    byTopic(partitions)
        .forEach((topic, indexes) ->
            request
                .topicPartitions()
                .add(new TopicPartitions().setTopic(topic).setPartitions(indexes)));
    return request;
  }

  /** A null value deletes the config. */
  public static IncrementalAlterConfigsRequestData alterConfig(
      ConfigResource.Type type, String name, String key, @Nullable String value) {
    return alterConfigs(type, name, Collections.singletonMap(key, value));
  }

  public static IncrementalAlterConfigsRequestData alterConfigs(
      ConfigResource.Type type, String name, Map<String, String> configs) {
    var resource = new AlterConfigsResource().setResourceType(type.id()).setResourceName(name);
    for (var config : configs.entrySet()) {
      OpType operation = config.getValue() == null ? OpType.DELETE : OpType.SET;
      var change = new AlterableConfig().setName(config.getKey()).setValue(config.getValue());
      resource.configs().add(change.setConfigOperation(operation.id()));
    }
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return request;
  }

  public static DeleteRecordsRequestData deleteRecords(
      String topic, int partition, long beforeOffset) {
    var data = new DeleteRecordsPartition().setPartitionIndex(partition).setOffset(beforeOffset);
    return new DeleteRecordsRequestData()
        .setTopics(List.of(new DeleteRecordsTopic().setName(topic).setPartitions(List.of(data))));
  }

  /** Moves a replica to another log directory of the broker that gets the request. */
  public static AlterReplicaLogDirsRequestData moveReplica(
      String topic, int partition, String logDir) {
    var target = new AlterReplicaLogDir().setPath(logDir);
    target
        .topics()
        .add(new AlterReplicaLogDirTopic().setName(topic).setPartitions(List.of(partition)));
    var request = new AlterReplicaLogDirsRequestData();
    request.dirs().add(target);
    return request;
  }

  private static Map<String, List<Integer>> byTopic(Collection<TopicPartition> partitions) {
    Map<String, List<Integer>> indexes = new LinkedHashMap<>();
    for (TopicPartition one : partitions) {
      indexes.computeIfAbsent(one.topic(), topic -> new ArrayList<>()).add(one.partition());
    }
    return indexes;
  }

  public static UpdateFeaturesRequestData downgrade(String feature, int level) {
    UpdateFeaturesRequestData request = new UpdateFeaturesRequestData();
    request
        .featureUpdates()
        .add(
            new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(feature)
                .setMaxVersionLevel((short) level)
                .setUpgradeType(UpgradeType.SAFE_DOWNGRADE.code()));
    return request;
  }
}
