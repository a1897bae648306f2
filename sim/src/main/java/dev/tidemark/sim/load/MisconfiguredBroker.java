package dev.tidemark.sim.load;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Listener;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Sends the controllers registrations, heartbeats and ISR changes that are wrong in one respect.
 * Each must be rejected, and the invariants must hold as if it had not been sent.
 */
public final class MisconfiguredBroker {
  private static final int MAX_PAUSE_MS = 1_000;
  private static final int OWN_ID = 98;
  private static final Uuid OWN_DIRECTORY = new Uuid(OWN_ID, 1);

  private final SimulatedCluster cluster;
  private final ClusterClient client;
  private final Violations violations;

  /** Starts sending. The ISR changes are for {@code topic}. */
  public MisconfiguredBroker(SimulatedCluster cluster, String topic, Violations violations) {
    this.cluster = cluster;
    this.client = new ClusterClient(cluster, "misconfigured", topic);
    this.violations = violations;
    client.execute(this::next);
  }

  private void next() {
    ClusterNode node = client.pick(cluster.all().stream().filter(ClusterNode::isVoter).toList());
    NodeInsight insight = node.insight();
    ApiMessage request = insight == null ? null : draw(insight.committed());
    if (request != null) {
      ApiKeys api = ApiKeys.forId(request.apiKey());
      short version = api.latestVersion(false);
      client.callController(
          node.id(),
          api,
          version,
          request,
          response -> {
            if (response != null) {
              checkResponse(api, version, request, response);
            }
          });
    }
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
  }

  private @Nullable ApiMessage draw(MetadataImage image) {
    TopicImage topic = image.topics().getTopic(client.topic());
    PartitionRegistration partition = topic == null ? null : topic.partitions().get(0);
    BrokerRegistration leader = partition == null ? null : image.cluster().broker(partition.leader);
    if (topic == null || partition == null || leader == null) {
      return null;
    }
    return switch (client.randomness().nextInt(5)) {
      case 0 ->
          new BrokerHeartbeatRequestData()
              .setBrokerId(client.pick(List.of(OWN_ID, leader.id())))
              .setBrokerEpoch(Long.MAX_VALUE)
              .setWantFence(true);
      case 1, 2 -> registration(leader);
      default -> isrChange(topic.id(), partition, leader);
    };
  }

  /**
   * A registration that usually has a drawn defect. It is always invalid, because it supports none
   * of the cluster's features.
   */
  private ApiMessage registration(BrokerRegistration other) {
    Listener listener = new Listener().setName("PLAINTEXT").setHost("elsewhere").setPort(1);
    var request =
        new BrokerRegistrationRequestData()
            .setBrokerId(OWN_ID)
            .setClusterId(ClusterNode.CLUSTER)
            .setIncarnationId(OWN_DIRECTORY)
            .setLogDirs(List.of(OWN_DIRECTORY));
    request.listeners().add(listener);
    client
        .<Runnable>pick(
            List.of(
                () -> {},
                () -> request.setClusterId("another"),
                () -> request.setBrokerId(-1),
                () -> request.setIsMigratingZkBroker(true),
                () -> request.setIncarnationId(Uuid.ZERO_UUID),
                () -> request.listeners().clear(),
                () -> request.listeners().add(listener.duplicate()),
                () -> listener.setHost(""),
                () -> listener.setPort(0),
                () -> listener.setSecurityProtocol((short) 9),
                () -> request.setLogDirs(List.of()),
                () -> request.setLogDirs(List.of(Uuid.ZERO_UUID)),
                () -> request.setLogDirs(List.of(OWN_DIRECTORY, OWN_DIRECTORY)),
                () -> request.setLogDirs(other.directories()),
                () ->
                    request
                        .features()
                        .add(
                            new BrokerRegistrationRequestData.Feature()
                                .setName("metadata.version")
                                .setMinSupportedVersion(Short.MAX_VALUE)
                                .setMaxSupportedVersion(Short.MAX_VALUE))))
        .run();
    return request;
  }

  /**
   * An AlterPartition request that claims to come from the partition's leader, and has one defect.
   */
  private ApiMessage isrChange(
      Uuid topicId, PartitionRegistration state, BrokerRegistration leader) {
    var partition =
        new AlterPartitionRequestData.PartitionData()
            .setLeaderEpoch(state.leaderEpoch)
            .setPartitionEpoch(state.partitionEpoch)
            .setNewIsrWithEpochs(members(leader.id()));
    var request =
        new AlterPartitionRequestData().setBrokerId(leader.id()).setBrokerEpoch(leader.epoch());
    request
        .topics()
        .add(
            new AlterPartitionRequestData.TopicData()
                .setTopicId(topicId)
                .setPartitions(List.of(partition)));
    client
        .<Runnable>pick(
            List.of(
                () -> partition.setPartitionIndex(Integer.MAX_VALUE),
                () -> partition.setLeaderEpoch(Integer.MAX_VALUE),
                () -> partition.setPartitionEpoch(Integer.MAX_VALUE),
                () -> partition.setNewIsrWithEpochs(members()),
                () -> partition.setNewIsrWithEpochs(members(leader.id(), leader.id())),
                () -> partition.setNewIsrWithEpochs(members(leader.id(), OWN_ID)),
                () ->
                    partition.setNewIsrWithEpochs(
                        members(Replicas.copyWithout(state.replicas, leader.id()))),
                () -> partition.setLeaderRecoveryState(wrongRecoveryState(state)),
                () ->
                    partition
                        .setLeaderRecoveryState(wrongRecoveryState(state))
                        .setNewIsrWithEpochs(members(state.replicas))))
        .run();
    return request;
  }

  /** After an unclean election, RECOVERING is the right state; an unknown value never is. */
  private static byte wrongRecoveryState(PartitionRegistration state) {
    return state.leaderRecoveryState == LeaderRecoveryState.RECOVERED
        ? LeaderRecoveryState.RECOVERING.value()
        : Byte.MAX_VALUE;
  }

  private static List<BrokerState> members(int... brokerIds) {
    return Arrays.stream(brokerIds).mapToObj(id -> new BrokerState().setBrokerId(id)).toList();
  }

  private void checkResponse(ApiKeys api, short version, ApiMessage request, ApiMessage response) {
    Set<Errors> errors =
        AbstractResponse.parseResponse(
                api, MessageUtil.toByteBufferAccessor(response, version), version)
            .errorCounts()
            .keySet();
    if (errors.equals(Set.of(Errors.NONE)) || errors.contains(Errors.UNKNOWN_SERVER_ERROR)) {
      violations.add(Invariant.WRONG_ERROR, "%s for %s".formatted(response, request));
    }
  }
}
