package dev.tidemark.server.join;

import dev.tidemark.acl.Authorization;
import dev.tidemark.api.cluster.ApiVersionsHandler;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Shard;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.NoSaslHandler;
import dev.tidemark.network.Request;
import dev.tidemark.network.SaslListener;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.quorum.QuorumAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.raft.RaftUtil;
import org.jspecify.annotations.Nullable;

/**
 * An empty node that may take part in forming a cluster. It serves its status on the controller
 * listener, and takes any Raft request there as proof that the cluster exists. Thread-safe.
 */
public final class Founder {
  /** The nodes of a cluster call a missing controller several times within this. */
  private static final long MIN_LISTEN_MS = 3_000;

  private final BrokerConfig config;
  private final Uuid directoryId;
  private volatile boolean hasListened;
  private volatile boolean clusterExists;
  private volatile List<QuorumAddress> announcedLeader = List.of();

  Founder(BrokerConfig config, Uuid directoryId) {
    this.config = config;
    this.directoryId = directoryId;
  }

  /** Creates the acceptor of the controller listener. */
  public Connection.Acceptor acceptor(Shard shard, @Nullable SaslListener sasl) {
    HandlerRegistry registry =
        new HandlerRegistry(
            AuthorizerConfigs.isEnabled(config)
                ? new Authorization(
                    AuthorizerConfigs.forAuthorizer(config),
                    () -> MetadataImage.EMPTY,
                    () -> true,
                    shard.clock())
                : null);
    AccessRule nodesOnly = AccessRule.cluster(AclOperation.CLUSTER_ACTION);
    registry
        .add(
            ApiKeys.API_VERSIONS,
            AccessRule.OPEN,
            new ApiVersionsHandler(registry, ApiVersionsResponseData::new, "", -1))
        .add(ApiKeys.SASL_HANDSHAKE, AccessRule.OPEN, new NoSaslHandler())
        .add(ApiKeys.SASL_AUTHENTICATE, AccessRule.OPEN, new NoSaslHandler())
        .add(ApiKeys.DESCRIBE_CLUSTER, nodesOnly, request -> request.respond(status().encode()));
    // Brokers may still take this address for the active controller's, and must look elsewhere.
    for (ApiKeys api :
        List.of(
            ApiKeys.BROKER_REGISTRATION,
            ApiKeys.BROKER_HEARTBEAT,
            ApiKeys.ALTER_PARTITION,
            ApiKeys.ALLOCATE_PRODUCER_IDS,
            ApiKeys.ASSIGN_REPLICAS_TO_DIRS,
            ApiKeys.ENVELOPE)) {
      registry.add(
          api, AccessRule.OPEN, request -> request.fail(Errors.NOT_CONTROLLER.exception()));
    }
    for (ApiKeys api :
        List.of(
            ApiKeys.FETCH,
            ApiKeys.FETCH_SNAPSHOT,
            ApiKeys.UPDATE_RAFT_VOTER,
            ApiKeys.VOTE,
            ApiKeys.BEGIN_QUORUM_EPOCH,
            ApiKeys.END_QUORUM_EPOCH)) {
      registry.add(api, nodesOnly, this::onRaftRequest);
    }
    RequestMetrics metrics = new RequestMetrics(shard.clock());
    ClientErrorLogLimiter errors = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    return connection ->
        new ClientConnection(connection, shard, registry, metrics, errors, sasl, null);
  }

  /** Call on the shard, once the listener accepts connections. */
  public void onListening(Shard shard) {
    long listenMs =
        Math.max(MIN_LISTEN_MS, config.get(SupportedConfigs.CONTROLLER_QUORUM_FETCH_TIMEOUT_MS));
    var _ = shard.timers().schedule(listenMs, () -> hasListened = true);
  }

  private void onRaftRequest(Request request) {
    onClusterSeen();
    if (request.body().data() instanceof BeginQuorumEpochRequestData begin) {
      var leader = begin.leaderEndpoints().find(config.cluster().controllerListener());
      if (leader != null) {
        announcedLeader = List.of(new QuorumAddress(leader.host(), leader.port()));
      }
    }
    // 'quorum recover' asks for the status, and must not take this node for a voter of its cluster.
    boolean asksStatus = PrivateField.CONTROLLER_STATUS.isIn(request.body().data());
    request.respond(
        RaftUtil.errorResponse(
            request.api(),
            asksStatus ? Errors.INCONSISTENT_CLUSTER_ID : Errors.BROKER_NOT_AVAILABLE));
  }

  void onClusterSeen() {
    clusterExists = true;
  }

  /** The active controller that has called this node, if one has. */
  List<QuorumAddress> announcedLeader() {
    return announcedLeader;
  }

  FounderStatus status() {
    FounderStatus.State state =
        hasListened ? FounderStatus.State.READY : FounderStatus.State.LISTENING;
    return new FounderStatus(
        directoryId,
        clusterExists ? FounderStatus.State.REJOINING : state,
        config.cluster().join().founders().stream()
            .map(QuorumAddress::text)
            .collect(Collectors.joining(",")));
  }
}
