package dev.tidemark.node;

import dev.tidemark.api.AutoTopicCreation;
import dev.tidemark.api.ClusterNodes;
import dev.tidemark.api.SpaceForPartitions;
import dev.tidemark.api.TopicCreator;
import dev.tidemark.api.admin.AlterConfigsHandler;
import dev.tidemark.api.admin.AlterPartitionReassignmentsHandler;
import dev.tidemark.api.admin.ConfigDescriptions;
import dev.tidemark.api.admin.CreatePartitionsHandler;
import dev.tidemark.api.admin.CreateTopicsHandler;
import dev.tidemark.api.admin.DeleteTopicsHandler;
import dev.tidemark.api.admin.DescribeConfigsHandler;
import dev.tidemark.api.admin.ElectLeadersHandler;
import dev.tidemark.api.admin.IncrementalAlterConfigsHandler;
import dev.tidemark.api.admin.ListConfigResourcesHandler;
import dev.tidemark.api.admin.ListPartitionReassignmentsHandler;
import dev.tidemark.api.admin.LoggerConfigs;
import dev.tidemark.api.admin.UpdateFeaturesHandler;
import dev.tidemark.api.cluster.DescribeClusterHandler;
import dev.tidemark.api.cluster.DescribeQuorumHandler;
import dev.tidemark.api.cluster.DescribeTopicPartitionsHandler;
import dev.tidemark.api.cluster.MetadataHandler;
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
import dev.tidemark.api.group.SyncGroupHandler;
import dev.tidemark.api.produce.InitProducerIdHandler;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.controller.BrokerIncarnation;
import dev.tidemark.controller.BrokerProbe;
import dev.tidemark.controller.Controller;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.controller.ControllerConfig;
import dev.tidemark.controller.FakeMetadataLog;
import dev.tidemark.controller.FakeShard;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.group.InMemoryOffsets;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.Reply;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.FakeConnection;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.partition.Partitions;
import dev.tidemark.transaction.ProducerIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/** All that answers requests without partitions, on fake shards, spoken to in frames. */
public final class ControlPlane {
  public final FakeShard data = new FakeShard();
  public final FakeShard control = new FakeShard();
  public final MetadataView view = new MetadataView();
  public final InMemoryOffsets offsets;
  public final FakeMetadataLog log;
  public final GroupCoordination groups;
  public final FakeLogLevels logLevels = new FakeLogLevels();
  private final HandlerRegistry registry = new HandlerRegistry();
  private int correlationId;

  public ControlPlane(Map<String, String> properties) {
    this(properties, new FakeMetadataLog(), null);
  }

  /** A new run on what the one before has left. */
  public ControlPlane restarted(Map<String, String> properties) {
    return new ControlPlane(properties, log, this);
  }

  private ControlPlane(
      Map<String, String> properties, FakeMetadataLog metadataLog, @Nullable ControlPlane before) {
    log = metadataLog;
    offsets = before == null ? new InMemoryOffsets(data) : before.offsets.movedTo(data);
    BrokerConfig settings = BrokerConfig.parse(properties);
    ControllerConfig controllerSettings =
        new ControllerConfig(
            1,
            settings.numPartitions(),
            settings.defaultReplicationFactor(),
            settings.deleteTopicEnable(),
            settings.texts());
    Controller controller =
        new Controller(
            log,
            view,
            control,
            data,
            controllerSettings,
            settings.cluster().brokerControl(""),
            BrokerProbe.none());
    groups =
        new GroupCoordination(
            offsets, view, data, 1, settings.texts(), topic -> 1_000_000, Long.MAX_VALUE);
    view.addListener(groups);
    start(controller);
    ControllerCalls calls = new ControllerCalls(controller, control, data);
    SpaceForPartitions room = (yes, no) -> yes.run();
    ClusterNodes nodes = new ClusterNodes(view, "cluster", 1, new Partitions());
    AutoTopicCreation creation =
        new AutoTopicCreation(TopicCreator.of(calls), room, view, settings.texts());
    ProducerIds producerIds =
        new ProducerIds(
            reply ->
                calls.call(
                    (decider, answer) ->
                        decider.allocateProducerIds(
                            1, view.image().cluster().brokerEpoch(1), answer),
                    reply));
    LoggerConfigs loggers = new LoggerConfigs(1, logLevels);
    registry
        .add(
            ApiKeys.METADATA,
            new MetadataHandler(nodes, creation, settings.autoCreateTopicsEnable()))
        .add(ApiKeys.CREATE_TOPICS, new CreateTopicsHandler(calls, room, new Partitions()))
        .add(ApiKeys.DELETE_TOPICS, new DeleteTopicsHandler(calls))
        .add(ApiKeys.CREATE_PARTITIONS, new CreatePartitionsHandler(calls, room))
        .add(ApiKeys.INCREMENTAL_ALTER_CONFIGS, new IncrementalAlterConfigsHandler(calls, loggers))
        .add(ApiKeys.ALTER_CONFIGS, new AlterConfigsHandler(calls))
        .add(
            ApiKeys.DESCRIBE_CONFIGS,
            new DescribeConfigsHandler(new ConfigDescriptions(settings, view, loggers)))
        .add(ApiKeys.LIST_CONFIG_RESOURCES, new ListConfigResourcesHandler(view))
        .add(ApiKeys.ELECT_LEADERS, new ElectLeadersHandler(calls))
        .add(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, new AlterPartitionReassignmentsHandler(calls))
        .add(ApiKeys.LIST_PARTITION_REASSIGNMENTS, new ListPartitionReassignmentsHandler(calls))
        .add(ApiKeys.UPDATE_FEATURES, new UpdateFeaturesHandler(calls))
        .add(ApiKeys.DESCRIBE_QUORUM, new DescribeQuorumHandler(calls, nodes, data.clock()))
        .add(ApiKeys.DESCRIBE_CLUSTER, new DescribeClusterHandler(nodes))
        .add(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            new DescribeTopicPartitionsHandler(nodes, settings.maxRequestPartitionSizeLimit()))
        .add(ApiKeys.INIT_PRODUCER_ID, new InitProducerIdHandler(producerIds))
        .add(ApiKeys.FIND_COORDINATOR, new FindCoordinatorHandler(nodes, creation, groups))
        .add(ApiKeys.JOIN_GROUP, new JoinGroupHandler(groups))
        .add(ApiKeys.SYNC_GROUP, new SyncGroupHandler(groups))
        .add(ApiKeys.HEARTBEAT, new HeartbeatHandler(groups))
        .add(ApiKeys.LEAVE_GROUP, new LeaveGroupHandler(groups))
        .add(ApiKeys.OFFSET_COMMIT, new OffsetCommitHandler(groups, view))
        .add(ApiKeys.OFFSET_FETCH, new OffsetFetchHandler(groups, view))
        .add(ApiKeys.OFFSET_DELETE, new OffsetDeleteHandler(groups, view))
        .add(ApiKeys.LIST_GROUPS, new ListGroupsHandler(groups))
        .add(ApiKeys.DESCRIBE_GROUPS, new DescribeGroupsHandler(groups))
        .add(ApiKeys.DELETE_GROUPS, new DeleteGroupsHandler(groups))
        .add(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            new ConsumerGroupHeartbeatHandler(
                groups, view, data.randomness().fork("group-members")))
        .add(ApiKeys.CONSUMER_GROUP_DESCRIBE, new ConsumerGroupDescribeHandler(groups, view));
  }

  private void start(Controller controller) {
    try {
      controller.start();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    controller.registerBroker(
        new BrokerIncarnation(
                1,
                new Uuid(1, 1),
                List.of(new BrokerIncarnation.Listener("PLAINTEXT", "localhost", 9092, (short) 0)),
                Optional.empty(),
                List.of(new Uuid(7, 7)))
            .registration("", -1),
        new Reply<>() {
          @Override
          public void succeed(Long result) {}

          @Override
          public void fail(Throwable cause) {
            throw new AssertionError(cause);
          }
        });
    runAll();
  }

  /** The APIs that are answered. */
  public Set<ApiKeys> apis() {
    Set<ApiKeys> apis = EnumSet.noneOf(ApiKeys.class);
    registry.advertised().forEach(api -> apis.add(ApiKeys.forId(api.apiKey())));
    return apis;
  }

  /** Runs both shards until nothing is left to do but to wait. */
  public void runAll() {
    for (int i = 0; i < 20; i++) {
      control.runAll();
      data.runAll();
    }
  }

  /** Sends a request on a connection of its own; the answer may come later. */
  public Sent send(AbstractRequest request) {
    FakeConnection peer = new FakeConnection();
    ClientConnection connection =
        new ClientConnection(
            peer,
            registry,
            new RequestMetrics(data.clock()),
            new ClientErrorLogLimiter(data, data));
    RequestHeader header =
        new RequestHeader(request.apiKey(), request.version(), "test", correlationId++);
    ByteBuffer frame = request.serializeWithHeader(header);
    connection.onFrame(peer, peer.frame(frame));
    runAll();
    return new Sent(peer, header);
  }

  /** Sends a request that is answered without time passing. */
  public <R extends AbstractResponse> R call(AbstractRequest request, Class<R> type) {
    return type.cast(send(request).answer());
  }

  /** A request on its way. */
  public static final class Sent {
    private final FakeConnection peer;
    private final RequestHeader header;

    public Sent(FakeConnection peer, RequestHeader header) {
      this.peer = peer;
      this.header = header;
    }

    public boolean isAnswered() {
      return !peer.sent.isEmpty();
    }

    public AbstractResponse answer() {
      if (peer.sent.size() != 1) {
        throw new AssertionError(
            header + " has " + peer.sent.size() + " answers; closed: " + peer.closed);
      }
      OutboundFrame frame = peer.sent.get(0);
      ByteBuffer all = ByteBuffer.allocate(frame.length());
      for (OutboundFrame.Part part : frame.parts()) {
        all.put(((OutboundFrame.Bytes) part).buffer().duplicate());
      }
      all.flip().position(4);
      return AbstractResponse.parseResponse(all, header);
    }
  }
}
