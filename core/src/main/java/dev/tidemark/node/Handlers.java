package dev.tidemark.node;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;

import dev.tidemark.acl.Authorization;
import dev.tidemark.api.ClusterNodes;
import dev.tidemark.api.FreeSpaceCheck;
import dev.tidemark.api.LeaderRouting;
import dev.tidemark.api.LeasedRegistry;
import dev.tidemark.api.ServingLease;
import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.access.PrivateCall;
import dev.tidemark.api.admin.AlterReplicaLogDirsHandler;
import dev.tidemark.api.admin.ConfigDescriptions;
import dev.tidemark.api.admin.DescribeConfigsHandler;
import dev.tidemark.api.admin.DescribeLogDirsHandler;
import dev.tidemark.api.admin.IncrementalAlterConfigsHandler;
import dev.tidemark.api.admin.ListConfigResourcesHandler;
import dev.tidemark.api.admin.LoggerConfigs;
import dev.tidemark.api.admin.LostTailHandler;
import dev.tidemark.api.admin.UnregisterBrokerHandler;
import dev.tidemark.api.cluster.DescribeClusterHandler;
import dev.tidemark.api.cluster.DescribeQuorumHandler;
import dev.tidemark.api.cluster.DescribeTopicPartitionsHandler;
import dev.tidemark.api.cluster.MetadataHandler;
import dev.tidemark.api.controller.QuorumHandler;
import dev.tidemark.api.group.ConsumerGroupDescribeHandler;
import dev.tidemark.api.group.ConsumerGroupHeartbeatHandler;
import dev.tidemark.api.group.DeleteGroupsHandler;
import dev.tidemark.api.group.DescribeGroupsHandler;
import dev.tidemark.api.group.FindCoordinatorHandler;
import dev.tidemark.api.group.HeartbeatHandler;
import dev.tidemark.api.group.JoinGroupHandler;
import dev.tidemark.api.group.LeaveGroupHandler;
import dev.tidemark.api.group.ListGroupsHandler;
import dev.tidemark.api.group.OffsetCommitHandler;
import dev.tidemark.api.group.OffsetDeleteHandler;
import dev.tidemark.api.group.OffsetFetchHandler;
import dev.tidemark.api.group.StreamsGroupHandlers;
import dev.tidemark.api.group.SyncGroupHandler;
import dev.tidemark.api.group.TxnOffsetCommitHandler;
import dev.tidemark.api.transaction.MarkerWriter;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.cut.BrokerCut;
import dev.tidemark.cut.CutHandler;
import dev.tidemark.env.LogLevels;
import dev.tidemark.env.Shard;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.group.OffsetsPartitions;
import dev.tidemark.healing.Healer;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.monitor.ReplicationMonitor;
import dev.tidemark.monitor.SnapshotHandler;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.BrokerOfflinePartitions;
import dev.tidemark.partition.OfflinePartitions;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.partition.move.LogDirMoveAccess;
import dev.tidemark.partition.request.BrokerLostTails;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.repair.compare.CompareHandler;
import dev.tidemark.repair.scrub.CheckHandler;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.shard.WaitLimit;
import dev.tidemark.topic.AutoTopicCreation;
import dev.tidemark.topic.SpaceForPartitions;
import dev.tidemark.transaction.ProducerIds;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * The services that exist once per broker, on shard 0: the coordinators, and the handlers that do
 * not route requests to a partition's shard.
 */
final class Handlers {
  /** Many times a healthy controller's commit. A broker without a lease waits for no new topic. */
  private static final long CONTROLLER_WAIT_MS = 400;

  private final BrokerConfig config;
  private final ShardCalls<DataShard> shards;
  private final Shard data;
  private final MetadataView view;
  private final Partitions partitions;
  private final GroupCoordination groups;
  private final ShareGroups shareGroups;
  private final ReplicationMonitor monitor;
  private final LoggerConfigs loggers;
  private final OfflinePartitions offline;
  private @Nullable AutoTopicCreation creation;
  private @Nullable LeaderRouting routing;
  private @Nullable Transactions transactions;
  private @Nullable InterBroker peers;
  private @Nullable Healer healer;

  Handlers(BrokerConfig config, List<DataShard> all, LogLevels logLevels) {
    DataShard first = all.get(0);
    Authorization authorization = first.registry().authorization();
    this.loggers = new LoggerConfigs(config.nodeId(), logLevels);
    this.config = config;
    this.shards = first.shards();
    this.data = first.shard();
    this.view = first.view();
    this.partitions = first.partitions();
    this.offline =
        new BrokerOfflinePartitions(all.stream().map(DataShard::partitions).toList(), shards);
    OffsetsPartitions hosted =
        new HostedOffsetsPartitions(partitions, data, () -> transactions().verifier());
    this.shareGroups =
        new ShareGroups(
            config,
            first,
            hosted,
            this::maxMessageBytes,
            () -> Objects.requireNonNull(peers, "the broker has not started"),
            this::topicCreation);
    this.groups =
        new GroupCoordination(
            hosted,
            view,
            data.inApplicationTime(),
            config.nodeId(),
            config.texts(),
            this::maxMessageBytes,
            config.heap().groupBytes(),
            authorization == null ? Optional.empty() : Optional.of(authorization.plugin()),
            shareGroups::newGroupState);
    this.monitor = new ReplicationMonitor(config.nodeId(), shards.map(DataShard::monitor), groups);
  }

  AutoTopicCreation topicCreation() {
    return Objects.requireNonNull(creation, "the broker has not started");
  }

  Transactions transactions() {
    return Objects.requireNonNull(transactions, "the broker has not started");
  }

  ShareGroups shareGroups() {
    return shareGroups;
  }

  ReplicationMonitor monitor() {
    return monitor;
  }

  /** The largest batch that a coordinator's topic accepts. */
  private int maxMessageBytes(String topic) {
    PartitionReplica partition = partitions.role(topic, 0);
    return partition == null
        ? config.messageMaxBytes()
        : Math.min(
            partition.log().config().maxMessageBytes(), partition.log().config().segmentBytes());
  }

  void register(Membership membership) {
    DataShard first = shards.local();
    HandlerRegistry registry = first.registry();
    ControllerAccess controller = membership.controller();
    HostedLogs logs = first.storage().logs();
    SpaceForPartitions freeSpace =
        new FreeSpaceCheck(config.nodeId(), logs::logDirStatuses, logs::suspectLogDirs);
    ProducerIds producerIds =
        new ProducerIds(controller.producerIdBlocks(), controllerWait(() -> true));
    producerIds.prefetch(); // so that the first producer need not wait for a sync
    peers =
        new InterBroker(
            config.nodeId(),
            membership::brokerEpoch,
            data,
            view,
            first.dialer(),
            config.cluster().interBrokerListener());
    MarkerWriter markers =
        new MarkerWriter(
            first.router(),
            groups,
            () -> logs.logConfig(Topic.TRANSACTION_STATE_TOPIC_NAME).syncBeforeAck());
    transactions = new Transactions(config, peers, partitions, producerIds, markers);
    transactions.register(registry, first.lease());
    registerLogDirs(registry, peers, first.router(), logs::logDirStatuses);
    registerMetadata(registry, membership, freeSpace);
    registerTopics(registry, controller, freeSpace);
    registerConfigs(registry, controller);
    SecurityHandlers.register(
        registry, view::image, controller.localCalls(), controller::forwardToActive);
    SecurityHandlers.registerDelegationTokens(registry);
    registerGroups(registry, first.lease());
    shareGroups.register(groups);
    if (!config.cluster().isStandalone()) {
      healer =
          new Healer(
              peers,
              config.texts(),
              controller::reassign,
              () -> controller.activeController() >= 0);
      healer.start();
      monitor.reportHealing(healer::status);
    }
  }

  /** Registers the APIs for log directories, and those that travel in their tagged fields. */
  private void registerLogDirs(
      HandlerRegistry registry,
      InterBroker brokers,
      PartitionRouter router,
      Supplier<List<LogDirStatus>> dirs) {
    ShardCalls<LogDirMoveAccess> moves = shards.map(shard -> shard.storage().logs().moves());
    var describe = new DescribeLogDirsHandler(router, dirs, moves, data.timers());
    var alter = new AlterReplicaLogDirsHandler(moves);
    var tails = new LostTailHandler(new BrokerLostTails(shards.map(DataShard::lostTails)));
    var cut = new CutHandler(brokers, new BrokerCut(shards.map(DataShard::cut), data.clock()));
    var snapshot = new SnapshotHandler(monitor, data.background());
    var check =
        new CheckHandler(shards.map(shard -> shard.storage().scrubber()), data.background());
    var compare =
        new CompareHandler(
            shards.map(shard -> shard.storage().comparer().followerCalls()),
            shards.local().replication()::servesFollowersOn);
    registry
        .add(
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiRule.DESCRIBE_LOG_DIRS,
            request -> {
              RequestHandler handler =
                  switch (PrivateCall.of(request.data(DescribeLogDirsRequestData.class))) {
                    case NONE -> describe;
                    case CUT -> cut;
                    case LOST_TAIL -> tails;
                    case SNAPSHOT -> snapshot;
                    case RANGE_CHECK -> check;
                    case COMPARISON -> compare;
                    case SEVERAL ->
                        one ->
                            one.fail(
                                new InvalidRequestException("A request may carry only one call."));
                  };
              handler.handle(request);
            })
        .add(
            ApiKeys.ALTER_REPLICA_LOG_DIRS,
            ApiRule.ALTER_REPLICA_LOG_DIRS,
            request ->
                (PrivateField.LOST_TAIL.isIn(request.body().data()) ? tails : alter)
                    .handle(request));
  }

  private WaitLimit controllerWait(BooleanSupplier isWorthWaiting) {
    return config.cluster().isStandalone()
        ? WaitLimit.NONE
        : onTimeout ->
            data.timers()
                .schedule(isWorthWaiting.getAsBoolean() ? CONTROLLER_WAIT_MS : 0, onTimeout);
  }

  private void registerMetadata(
      HandlerRegistry registry, Membership membership, SpaceForPartitions freeSpace) {
    ControllerAccess controller = membership.controller();
    routing = new LeaderRouting(config.nodeId(), membership.lease().refusals());
    ClusterNodes nodes = nodes(view, membership);
    creation =
        new AutoTopicCreation(
            controller.topicCreator(),
            freeSpace,
            view,
            config.texts(),
            controllerWait(shards.local().lease()::isHeld));
    registry
        .add(
            ApiKeys.METADATA,
            ApiRule.METADATA,
            new MetadataHandler(
                nodes,
                routing,
                config.autoCreateTopicsEnable() ? creation : null,
                registry::permissionsOf))
        .add(ApiKeys.DESCRIBE_CLUSTER, ApiRule.DESCRIBE_BROKERS, new DescribeClusterHandler(nodes))
        .add(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            ApiRule.DESCRIBE_TOPIC_PARTITIONS,
            new DescribeTopicPartitionsHandler(nodes, config.maxRequestPartitionSizeLimit()))
        .add(
            ApiKeys.DESCRIBE_QUORUM,
            AccessRule.cluster(DESCRIBE),
            controller.quorum(
                new DescribeQuorumHandler(controller.localCalls(), nodes, data.clock())))
        .add(
            ApiKeys.ADD_RAFT_VOTER,
            AccessRule.cluster(ALTER),
            controller.quorum(QuorumHandler::rejectVoterChange))
        .add(
            ApiKeys.REMOVE_RAFT_VOTER,
            AccessRule.cluster(ALTER),
            controller.quorum(QuorumHandler::rejectVoterChange))
        .add(
            ApiKeys.FIND_COORDINATOR,
            ApiRule.FIND_COORDINATOR,
            new FindCoordinatorHandler(
                nodes, routing, shards.local().lease().coordinators(), creation, groups));
  }

  private ClusterNodes nodes(MetadataView seen, Membership membership) {
    return new ClusterNodes(
        seen,
        membership.clusterId(),
        config.nodeId(),
        offline,
        membership.controller()::activeController);
  }

  /** A Metadata handler for another shard, which creates no topics. Call on that shard. */
  MetadataHandler metadataHandlerFor(DataShard other, Membership membership) {
    return new MetadataHandler(
        nodes(other.view(), membership),
        Objects.requireNonNull(routing, "the broker has not started"),
        null,
        other.registry()::permissionsOf);
  }

  private void registerTopics(
      HandlerRegistry registry, ControllerAccess controller, SpaceForPartitions freeSpace) {
    AdminHandlers.register(
        registry,
        controller.localCalls(),
        freeSpace,
        offline,
        view::image,
        controller::forwardToActive);
    registry.add(
        ApiKeys.UNREGISTER_BROKER,
        AccessRule.cluster(ALTER),
        controller.forwardToActive(new UnregisterBrokerHandler(controller.localCalls())));
  }

  private void registerConfigs(HandlerRegistry registry, ControllerAccess controller) {
    registry
        .add(
            ApiKeys.LIST_CONFIG_RESOURCES,
            AccessRule.cluster(DESCRIBE_CONFIGS),
            new ListConfigResourcesHandler(view))
        .add(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            ApiRule.INCREMENTAL_ALTER_CONFIGS,
            new IncrementalAlterConfigsHandler(controller.configAlterer(), loggers))
        .add(
            ApiKeys.DESCRIBE_CONFIGS,
            ApiRule.DESCRIBE_CONFIGS,
            new DescribeConfigsHandler(new ConfigDescriptions(config, view, loggers)));
  }

  /** Registers the group APIs, and subscribes the coordinator to the metadata. */
  private void registerGroups(HandlerRegistry all, ServingLease lease) {
    view.addListener(groups);
    groups.setLastRejectionMs(lease.coordinators()::lastRejectionMs);
    LeasedRegistry registry = new LeasedRegistry(all, lease).after(groups::whenStarted);
    registry
        .coordinatorRead(ApiKeys.JOIN_GROUP, ApiRule.GROUP_MEMBER, new JoinGroupHandler(groups))
        .coordinatorRead(ApiKeys.SYNC_GROUP, ApiRule.GROUP_MEMBER, new SyncGroupHandler(groups))
        .coordinatorRead(ApiKeys.HEARTBEAT, ApiRule.GROUP_MEMBER, new HeartbeatHandler(groups))
        .coordinatorWrite(ApiKeys.LEAVE_GROUP, ApiRule.GROUP_MEMBER, new LeaveGroupHandler(groups))
        .coordinatorWrite(
            ApiKeys.OFFSET_COMMIT, ApiRule.OFFSET_COMMIT, new OffsetCommitHandler(groups, view))
        .coordinatorWrite(
            ApiKeys.TXN_OFFSET_COMMIT,
            ApiRule.TXN_OFFSET_COMMIT,
            new TxnOffsetCommitHandler(groups, view))
        .coordinatorRead(
            ApiKeys.OFFSET_FETCH, ApiRule.OFFSET_FETCH, new OffsetFetchHandler(groups, view))
        .coordinatorWrite(
            ApiKeys.OFFSET_DELETE, ApiRule.OFFSET_DELETE, new OffsetDeleteHandler(groups, view))
        .coordinatorRead(ApiKeys.LIST_GROUPS, ApiRule.LIST_GROUPS, new ListGroupsHandler(groups))
        .coordinatorRead(
            ApiKeys.DESCRIBE_GROUPS, ApiRule.DESCRIBE_GROUPS, new DescribeGroupsHandler(groups))
        .coordinatorWrite(
            ApiKeys.DELETE_GROUPS, ApiRule.DELETE_GROUPS, new DeleteGroupsHandler(groups))
        .coordinatorRead(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            ApiRule.CONSUMER_GROUP_HEARTBEAT,
            new ConsumerGroupHeartbeatHandler(
                groups, view, data.randomness().fork("group-members")))
        .coordinatorRead(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ApiRule.CONSUMER_GROUP_DESCRIBE,
            new ConsumerGroupDescribeHandler(groups, view));
    StreamsGroupHandlers streams =
        new StreamsGroupHandlers(groups, view, topicCreation(), all::permissionsOf);
    registry
        .coordinatorRead(
            ApiKeys.STREAMS_GROUP_HEARTBEAT, ApiRule.STREAMS_GROUP_HEARTBEAT, streams::heartbeat)
        .coordinatorRead(
            ApiKeys.STREAMS_GROUP_DESCRIBE, ApiRule.STREAMS_GROUP_DESCRIBE, streams::describe)
        .coordinatorWrite(
            ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
            ApiRule.GROUP_MEMBER,
            streams::updateTopologyDescription);
  }

  /** Notifies the coordinators that a partition is offline until its next leader epoch. */
  void wentOffline(LogId id) {
    groups.onOffline(id.topic(), id.partition());
    shareGroups.wentOffline(id);
  }

  /** Stops the coordinators and completes their waiting requests. */
  void stop() {
    groups.stop();
    shareGroups.stop();
    if (healer != null) {
      healer.stop();
    }
    if (transactions != null) {
      transactions.stop();
    }
  }
}
