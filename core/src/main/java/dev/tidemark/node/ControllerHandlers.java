package dev.tidemark.node;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.admin.IncrementalAlterConfigsHandler;
import dev.tidemark.api.admin.LoggerConfigs;
import dev.tidemark.api.admin.UnregisterBrokerHandler;
import dev.tidemark.api.cluster.AdvertisedFeatures;
import dev.tidemark.api.cluster.ApiVersionsHandler;
import dev.tidemark.api.controller.AllocateProducerIdsHandler;
import dev.tidemark.api.controller.AlterPartitionHandler;
import dev.tidemark.api.controller.AssignReplicasToDirsHandler;
import dev.tidemark.api.controller.BrokerHeartbeatHandler;
import dev.tidemark.api.controller.BrokerRegistrationHandler;
import dev.tidemark.api.controller.ControllerEndpointsHandler;
import dev.tidemark.api.controller.QuorumHandler;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.controller.Controller;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.LogLevels;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.EnvelopeHandler;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.OfflinePartitions;
import dev.tidemark.quorum.RaftMetadataLog;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Registers the APIs of the controller listener. Client listeners neither serve nor advertise the
 * APIs that only brokers and controllers use.
 */
final class ControllerHandlers {

  private ControllerHandlers() {}

  /** Registers all APIs of the controller listener, which run on the control shard. */
  static void register(
      HandlerRegistry registry,
      Controller controller,
      RaftMetadataLog log,
      WitnessedProbe probe,
      BrokerConfig config,
      LogDirIdentity identity,
      Shard control) {
    ControllerCalls calls = new ControllerCalls(controller, control, control);
    registry.add(
        ApiKeys.API_VERSIONS,
        AccessRule.OPEN,
        new ApiVersionsHandler(
            registry,
            new AdvertisedFeatures(controller::image)::newResponse,
            identity.clusterId(),
            config.nodeId()));
    QuorumHandler quorum = new QuorumHandler(log);
    RaftMetadataLog.handled().forEach(api -> registry.add(api, quorumRule(api), quorum));
    register(registry, calls, allocation -> probe.asWitness(controller::image, allocation));
    SecurityHandlers.register(registry, controller::image, calls, handler -> handler);
    AdminHandlers.register(
        registry,
        calls,
        (yes, no) -> yes.run(),
        OfflinePartitions.NONE,
        controller::image,
        handler -> handler);
    registry
        .add(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            ApiRule.INCREMENTAL_ALTER_CONFIGS,
            new IncrementalAlterConfigsHandler(
                calls, new LoggerConfigs(config.nodeId(), LogLevels.none())))
        .add(
            ApiKeys.DESCRIBE_CLUSTER,
            ApiRule.DESCRIBE_CONTROLLERS,
            new ControllerEndpointsHandler(
                identity.clusterId(), () -> log.state().leaderId(), log::voters))
        .add(
            ApiKeys.ENVELOPE,
            AccessRule.cluster(CLUSTER_ACTION),
            new EnvelopeHandler(registry, control));
  }

  private static AccessRule quorumRule(ApiKeys api) {
    return switch (api) {
      case DESCRIBE_QUORUM -> AccessRule.cluster(DESCRIBE);
      case ADD_RAFT_VOTER, REMOVE_RAFT_VOTER -> AccessRule.cluster(ALTER);
      default -> AccessRule.cluster(CLUSTER_ACTION);
    };
  }

  /** Registers the APIs that brokers use. */
  static void register(
      HandlerRegistry registry, ControllerCalls controller, UnaryOperator<RequestHandler> witness) {
    registry
        .add(
            ApiKeys.BROKER_REGISTRATION,
            AccessRule.cluster(CLUSTER_ACTION),
            new BrokerRegistrationHandler(controller))
        .add(
            ApiKeys.BROKER_HEARTBEAT,
            AccessRule.cluster(CLUSTER_ACTION),
            new BrokerHeartbeatHandler(controller))
        .add(
            ApiKeys.ALTER_PARTITION,
            AccessRule.cluster(CLUSTER_ACTION),
            new AlterPartitionHandler(controller))
        .add(
            ApiKeys.ALLOCATE_PRODUCER_IDS,
            AccessRule.cluster(CLUSTER_ACTION),
            witness.apply(new AllocateProducerIdsHandler(controller)))
        .add(
            ApiKeys.ASSIGN_REPLICAS_TO_DIRS,
            AccessRule.cluster(CLUSTER_ACTION),
            new AssignReplicasToDirsHandler(controller))
        .add(
            ApiKeys.UNREGISTER_BROKER,
            AccessRule.cluster(ALTER),
            new UnregisterBrokerHandler(controller));
  }
}
