package dev.tidemark.sim.stage;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Sends admin requests for the topic to a given broker, without waiting for the responses. */
public final class TopicOperator {
  private static final int WAIT_MS = 20_000;
  private static final int ELECT_VERSION = 2;
  private static final int REASSIGN_VERSION = 0;
  private static final int CONFIGS_VERSION = 1;
  private static final int DELETE_VERSION = 2;
  private static final byte PREFERRED = 0;
  private static final byte UNCLEAN = 1;

  private final SimulatedCluster cluster;
  private final String topic;

  TopicOperator(SimulatedCluster cluster, String topic) {
    this.cluster = cluster;
    this.topic = topic;
  }

  private PendingCall send(
      int broker,
      ApiKeys api,
      int version,
      ApiMessage request,
      Function<ApiMessage, Short> errorCode) {
    return new PendingCall(
        cluster.send(broker, ClusterNode.PORT, api, version, request), errorCode);
  }

  /** Elects the preferred leader or, if {@code unclean}, any live replica. */
  public PendingCall elect(int broker, boolean unclean) {
    ElectLeadersRequestData request =
        new ElectLeadersRequestData()
            .setElectionType(unclean ? UNCLEAN : PREFERRED)
            .setTimeoutMs(WAIT_MS);
    request
        .topicPartitions()
        .add(
            new ElectLeadersRequestData.TopicPartitions()
                .setTopic(topic)
                .setPartitions(List.of(0)));
    return send(
        broker,
        ApiKeys.ELECT_LEADERS,
        ELECT_VERSION,
        request,
        response ->
            ((ElectLeadersResponseData) response)
                .replicaElectionResults()
                .get(0)
                .partitionResult()
                .get(0)
                .errorCode());
  }

  /**
   * Reassigns the partition.
   *
   * @param replicas the preferred leader first; null cancels the reassignment
   */
  public PendingCall reassign(int broker, @Nullable List<Integer> replicas) {
    AlterPartitionReassignmentsRequestData request =
        new AlterPartitionReassignmentsRequestData()
            .setTimeoutMs(WAIT_MS)
            .setTopics(
                List.of(
                    new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                        .setName(topic)
                        .setPartitions(
                            List.of(
                                new AlterPartitionReassignmentsRequestData.ReassignablePartition()
                                    .setPartitionIndex(0)
                                    .setReplicas(replicas)))));
    return send(
        broker,
        ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
        REASSIGN_VERSION,
        request,
        response ->
            ((AlterPartitionReassignmentsResponseData) response)
                .responses()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
  }

  /** Changes configs of the topic. */
  public PendingCall configureTopic(int broker, Map<String, String> configs) {
    return configure(broker, ConfigResource.Type.TOPIC, topic, configs);
  }

  /** Changes dynamic configs of a broker. */
  public PendingCall configureBroker(int broker, int changed, Map<String, String> configs) {
    return configure(broker, ConfigResource.Type.BROKER, String.valueOf(changed), configs);
  }

  private PendingCall configure(
      int broker, ConfigResource.Type type, String name, Map<String, String> configs) {
    IncrementalAlterConfigsRequestData.AlterConfigsResource resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(type.id())
            .setResourceName(name);
    configs.forEach(
        (key, value) ->
            resource
                .configs()
                .add(
                    new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName(key)
                        .setValue(value)));
    IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return send(
        broker,
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        CONFIGS_VERSION,
        request,
        response ->
            ((IncrementalAlterConfigsResponseData) response).responses().get(0).errorCode());
  }

  /** Deletes the records before an offset. */
  public PendingCall deleteRecords(int broker, long beforeOffset) {
    DeleteRecordsRequestData request =
        new DeleteRecordsRequestData()
            .setTimeoutMs(WAIT_MS)
            .setTopics(
                List.of(
                    new DeleteRecordsRequestData.DeleteRecordsTopic()
                        .setName(topic)
                        .setPartitions(
                            List.of(
                                new DeleteRecordsRequestData.DeleteRecordsPartition()
                                    .setPartitionIndex(0)
                                    .setOffset(beforeOffset)))));
    return send(
        broker,
        ApiKeys.DELETE_RECORDS,
        DELETE_VERSION,
        request,
        response ->
            ((DeleteRecordsResponseData) response)
                .topics()
                .iterator()
                .next()
                .partitions()
                .iterator()
                .next()
                .errorCode());
  }
}
