package dev.tidemark.api.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimBroker;
import dev.tidemark.protocol.AdminRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsResponse;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.ElectLeadersResponse;
import org.apache.kafka.common.requests.ListConfigResourcesRequest;
import org.apache.kafka.common.requests.ListConfigResourcesResponse;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;
import org.apache.kafka.common.requests.UpdateFeaturesResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Cluster-wide admin requests: features, elections, reassignments and the quorum. */
class ClusterRequestsTest {
  private SimBroker node = SimBroker.create(Map.of());

  @BeforeEach
  void createTopic() {
    var data = AdminRequests.createTopic("t", 2, 1, Map.of());
    CreateTopicsResponse answer =
        node.call(
            new CreateTopicsRequest(data, ApiKeys.CREATE_TOPICS.latestVersion()),
            CreateTopicsResponse.class);
    assertThat(answer.errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  private Errors update(String feature, int level, UpgradeType type, boolean validateOnly) {
    UpdateFeaturesRequestData data = new UpdateFeaturesRequestData().setValidateOnly(validateOnly);
    data.featureUpdates()
        .mustAdd(
            new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(feature)
                .setMaxVersionLevel((short) level)
                .setUpgradeType(type.code()));
    UpdateFeaturesResponse answer =
        node.call(new UpdateFeaturesRequest(data, (short) 2), UpdateFeaturesResponse.class);
    return answer.topLevelError().error();
  }

  private short level(String feature) {
    return node.image().features().finalizedVersions().getOrDefault(feature, (short) 0);
  }

  @Test
  void a_feature_is_downgraded_and_upgraded_and_keeps_its_level_after_a_restart() {
    assertThat(update("transaction.version", 1, UpgradeType.SAFE_DOWNGRADE, false))
        .isEqualTo(Errors.NONE);
    assertThat(level("transaction.version")).isEqualTo((short) 1);
    node = node.killedAndStarted();
    assertThat(level("transaction.version")).isEqualTo((short) 1);
    assertThat(update("transaction.version", 2, UpgradeType.UPGRADE, false)).isEqualTo(Errors.NONE);
    assertThat(level("transaction.version")).isEqualTo((short) 2);
  }

  @Test
  void accidental_downgrades_and_unsupported_levels_are_rejected() {
    assertThat(update("group.version", 0, UpgradeType.UPGRADE, false))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(update("transaction.version", 2, UpgradeType.SAFE_DOWNGRADE, false))
        .isEqualTo(Errors.NONE);
    assertThat(update("group.version", 9, UpgradeType.UPGRADE, false))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(update("no.such.feature", 1, UpgradeType.UPGRADE, false))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(update("metadata.version", 7, UpgradeType.UNSAFE_DOWNGRADE, false))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(update("kraft.version", 0, UpgradeType.SAFE_DOWNGRADE, false))
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(level("group.version")).isEqualTo((short) 1);
  }

  @Test
  void an_update_that_only_validates_changes_nothing() {
    assertThat(update("group.version", 0, UpgradeType.SAFE_DOWNGRADE, true)).isEqualTo(Errors.NONE);
    assertThat(level("group.version")).isEqualTo((short) 1);
  }

  private ElectLeadersResponseData elect(
      ElectionType type, @Nullable List<TopicPartition> partitions) {
    return node.call(
            new ElectLeadersRequest.Builder(type, partitions, 1000).build(),
            ElectLeadersResponse.class)
        .data();
  }

  @Test
  void a_standalone_node_needs_no_election() {
    List<TopicPartition> asked =
        List.of(new TopicPartition("t", 1), new TopicPartition("t", 2), new TopicPartition("u", 0));
    for (ElectionType type : ElectionType.values()) {
      List<Errors> errors = new ArrayList<>();
      elect(type, asked)
          .replicaElectionResults()
          .forEach(topic ->
              topic.partitionResult().forEach(one -> errors.add(Errors.forCode(one.errorCode()))));
      assertThat(errors)
          .containsExactly(
              Errors.ELECTION_NOT_NEEDED,
              Errors.UNKNOWN_TOPIC_OR_PARTITION,
              Errors.UNKNOWN_TOPIC_OR_PARTITION);
      assertThat(elect(type, null).replicaElectionResults())
          .singleElement()
          .satisfies(topic -> assertThat(topic.partitionResult()).isEmpty());
    }
  }

  private Errors reassign(int partition, @Nullable List<Integer> replicas) {
    var data = AdminRequests.reassign("t", partition, replicas);
    AlterPartitionReassignmentsResponse answer =
        node.call(
            new AlterPartitionReassignmentsRequest.Builder(data).build(),
            AlterPartitionReassignmentsResponse.class);
    return Errors.forCode(answer.data().responses().get(0).partitions().get(0).errorCode());
  }

  @Test
  void a_partition_can_only_be_reassigned_to_its_current_replica() {
    assertThat(reassign(0, List.of(1))).isEqualTo(Errors.NONE);
    assertThat(reassign(0, null)).isEqualTo(Errors.NO_REASSIGNMENT_IN_PROGRESS);
    assertThat(reassign(0, List.of())).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    assertThat(reassign(0, List.of(1, 1))).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    assertThat(reassign(0, List.of(2))).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    assertThat(reassign(2, List.of(1))).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void the_quorum_consists_of_this_node_and_has_no_lag() {
    DescribeQuorumResponseData answer = quorum("__cluster_metadata", 0);
    var partition = answer.topics().get(0).partitions().get(0);
    assertThat(partition.leaderId()).isEqualTo(1);
    assertThat(partition.currentVoters())
        .singleElement()
        .satisfies(voter -> {
          assertThat(voter.replicaId()).isEqualTo(1);
          assertThat(voter.logEndOffset()).isEqualTo(partition.highWatermark()).isPositive();
          assertThat(voter.lastCaughtUpTimestamp()).isEqualTo(node.clock().wallMs());
        });
    assertThat(answer.nodes().find(1)).isNotNull();
    assertThat(quorum("t", 0).topics().get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
  }

  private DescribeQuorumResponseData quorum(String topic, int partition) {
    return node.call(
            new DescribeQuorumRequest.Builder(
                    DescribeQuorumRequest.singletonRequest(new TopicPartition(topic, partition)))
                .build(),
            DescribeQuorumResponse.class)
        .data();
  }

  private Optional<List<String>> resources(ConfigResource.Type... types) {
    List<Byte> codes = new ArrayList<>();
    for (ConfigResource.Type type : types) {
      codes.add(type.id());
    }
    ListConfigResourcesResponse answer =
        node.call(
            new ListConfigResourcesRequest.Builder(
                    new ListConfigResourcesRequestData().setResourceTypes(codes))
                .build(),
            ListConfigResourcesResponse.class);
    return answer.error().error() == Errors.NONE
        ? Optional.of(
            answer.configResources().stream()
                .map(resource -> resource.type() + " " + resource.name())
                .toList())
        : Optional.empty();
  }

  @Test
  void resources_with_configs_are_listed_by_type() {
    assertThat(resources()).contains(List.of("TOPIC t", "BROKER 1", "BROKER_LOGGER 1"));
    assertThat(resources(ConfigResource.Type.TOPIC)).contains(List.of("TOPIC t"));
    assertThat(resources(ConfigResource.Type.CLIENT_METRICS)).contains(List.of());
    assertThat(resources(ConfigResource.Type.UNKNOWN)).isEmpty();
  }
}
