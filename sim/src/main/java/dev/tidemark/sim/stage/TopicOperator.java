package dev.tidemark.sim.stage;

import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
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

  private final SimulatedCluster cluster;
  private final String topic;

  TopicOperator(SimulatedCluster cluster, String topic) {
    this.cluster = cluster;
    this.topic = topic;
  }

  private PendingCall send(int broker, ApiKeys api, int version, ApiMessage request) {
    return new PendingCall(
        cluster.send(broker, ClusterNode.PORT, api, version, request),
        response -> AdminErrors.first(response).code());
  }

  /** Elects the preferred leader or, if {@code unclean}, any live replica. */
  public PendingCall elect(int broker, boolean unclean) {
    var request = AdminRequests.elect(unclean, topic, 0).setTimeoutMs(WAIT_MS);
    return send(broker, ApiKeys.ELECT_LEADERS, ELECT_VERSION, request);
  }

  /**
   * Reassigns the partition.
   *
   * @param replicas the preferred leader first; null cancels the reassignment
   */
  public PendingCall reassign(int broker, @Nullable List<Integer> replicas) {
    var request = AdminRequests.reassign(topic, 0, replicas).setTimeoutMs(WAIT_MS);
    return send(broker, ApiKeys.ALTER_PARTITION_REASSIGNMENTS, REASSIGN_VERSION, request);
  }

  /** Changes configs of the topic. */
  public PendingCall configureTopic(int broker, Map<String, String> configs) {
    return configure(broker, ConfigResource.Type.TOPIC, topic, configs);
  }

  /** Lowers tidemark.version. */
  public PendingCall downgrade(int broker, int level) {
    var request = AdminRequests.downgrade(MetadataBootstrap.TIDEMARK_FEATURE, level);
    return new PendingCall(
        cluster.send(
            broker,
            ClusterNode.PORT,
            ApiKeys.UPDATE_FEATURES,
            ApiKeys.UPDATE_FEATURES.latestVersion(),
            request),
        response -> ((UpdateFeaturesResponseData) response).errorCode());
  }

  /** Changes dynamic configs of a broker. */
  public PendingCall configureBroker(int broker, int changed, Map<String, String> configs) {
    return configure(broker, ConfigResource.Type.BROKER, String.valueOf(changed), configs);
  }

  private PendingCall configure(
      int broker, ConfigResource.Type type, String name, Map<String, String> configs) {
    var request = AdminRequests.alterConfigs(type, name, configs);
    return send(broker, ApiKeys.INCREMENTAL_ALTER_CONFIGS, CONFIGS_VERSION, request);
  }

  /** Deletes the records before an offset. */
  public PendingCall deleteRecords(int broker, long beforeOffset) {
    var request = AdminRequests.deleteRecords(topic, 0, beforeOffset).setTimeoutMs(WAIT_MS);
    return send(broker, ApiKeys.DELETE_RECORDS, DELETE_VERSION, request);
  }
}
