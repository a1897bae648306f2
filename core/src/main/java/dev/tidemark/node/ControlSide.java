package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Authorization;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ClusterConfig;
import dev.tidemark.controller.BrokerIncarnation;
import dev.tidemark.controller.BrokerProbe;
import dev.tidemark.controller.Controller;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.controller.ControllerConfig;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.membership.ActiveController;
import dev.tidemark.membership.KnownController;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.SaslListener;
import dev.tidemark.quorum.BootstrapRecords;
import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.MetadataLog;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumSettings;
import dev.tidemark.quorum.RaftMetadataLog;
import dev.tidemark.quorum.SingleVoterLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The components on a node's control shard: the metadata log, the controller, and the handlers of the controller listener. */
final class ControlSide {
  private static final Logger LOG = LoggerFactory.getLogger(ControlSide.class);

  /** Longer than an election takes. */
  private static final long ADDRESS_CHECK_MS = 5_000;

  /** How long the next leader has to take over before this node's log is closed. */
  private static final long RESIGN_MS = 200;

  private final BrokerConfig settings;
  private final ClusterConfig cluster;
  private final MetadataView view;
  private final Shard data;
  private final Shard control;
  private final NodeDialers dialers;
  private final KnownController known = new KnownController();
  private final HandlerRegistry registry;
  private final RequestMetrics metrics;
  private final ClientErrorLogLimiter mistakes;
  private ActiveController active = ActiveController.NONE;
  private @Nullable MetadataLog log;
  private volatile @Nullable Controller controller;

  ControlSide(
      BrokerConfig settings, MetadataView view, Shard data, Shard control, NodeDialers dialers) {
    this.settings = settings;
    this.cluster = settings.cluster();
    this.view = view;
    this.data = data;
    this.control = control;
    this.dialers = dialers;
    this.registry =
        new HandlerRegistry(
            AuthorizerConfigs.isEnabled(settings)
                ? new Authorization(
                    AuthorizerConfigs.forAuthorizer(settings),
                    this::committed,
                    this::isCaughtUp,
                    control.clock())
                : null);
    this.metrics = new RequestMetrics(control.clock());
    this.mistakes = new ClientErrorLogLimiter(control.clock(), control.timers());
  }

  /** The active controller; owned by the data shard. */
  KnownController known() {
    return known;
  }

  @Nullable Authorization authorization() {
    return registry.authorization();
  }

  Controller controller() {
    return requireNonNull(controller, "the control plane is not open");
  }

  /** Creates the data shard's access to the controller in this process. */
  ControllerCalls calls(Consumer<Runnable> replies) {
    return new ControllerCalls(controller(), control, replies);
  }

  /** The committed metadata known to this node; empty before the start. */
  MetadataImage committed() {
    Controller decider = controller;
    return decider == null ? MetadataImage.EMPTY : decider.image();
  }

  /** False while the metadata may come from an old snapshot, with ACLs that were revoked since. */
  boolean isCaughtUp() {
    return log instanceof RaftMetadataLog raft
        && raft.hasDeliveredCommitted()
        && committed().features().metadataVersion().isPresent();
  }

  /**
 * Opens the metadata log and joins the quorum; on the control shard.
 *
 * @param folder the log directory that holds the metadata log
 * @param advertised this node's controller addresses, in listener order
 */
  void open(Directory folder, LogDirIdentity identity, List<BrokerIncarnation.Listener> advertised)
      throws IOException {
    MetadataLog opened =
        cluster.isAlone()
            ? new SingleVoterLog(
                folder,
                settings.nodeId(),
                identity.directoryId(),
                control.clock(),
                settings.metadataSnapshots())
            : new RaftMetadataLog(folder, quorum(identity, advertised), control, dialers.quorum());
    log = opened;
    Controller decider =
        new Controller(
            opened,
            view,
            control,
            data,
            controllerSettings(),
            cluster.brokerControl(identity.clusterId()),
            cluster.isAlone()
                ? BrokerProbe.none()
                : new ListenerProbe(dialers.probe(), cluster.interBrokerListener()));
    controller = decider;
    decider.bootstrapWith(BootstrapRecords.read(folder));
    decider.onLeaderChange(this::tellLeader);
    if (opened instanceof RaftMetadataLog raft && cluster.isController()) {
      ControllerHandlers.register(registry, decider, raft, settings, identity, control);
    }
    decider.start();
  }

  /** Routes quorum failures to {@code outcome}. Call in the event that opens the log. */
  void reportTo(NodeOutcome outcome) {
    if (log instanceof RaftMetadataLog raft) {
      raft.onFatalError(why -> data.execute(() -> outcome.onFatalError(why)));
      control.timers().schedule(ADDRESS_CHECK_MS, () -> checkAddresses(raft, outcome));
    }
  }

  private void checkAddresses(RaftMetadataLog raft, NodeOutcome outcome) {
    String mismatch = raft.addressMismatch();
    data.execute(() -> outcome.explainFailureWith(mismatch));
    if (mismatch != null) {
      LOG.warn("No active controller has been reached. {}", mismatch);
      control.timers().schedule(ADDRESS_CHECK_MS, () -> checkAddresses(raft, outcome));
    }
  }

  /** Use on the control shard, after {@link #open}. */
  ControllerMetrics controllerMetrics() {
    return new ControllerMetrics(this::committed, () -> active, controller()::uncleanElections);
  }

  /** Calls back with each node's progress if this node leads a Raft quorum; on the control shard. */
  void describeQuorum(Consumer<Optional<DescribeQuorumResponseData.PartitionData>> callback) {
    if (!active.isHere() || !(log instanceof RaftMetadataLog raft)) {
      callback.accept(Optional.empty());
      return;
    }
    raft.handle(
        ApiKeys.DESCRIBE_QUORUM.latestVersion(),
        DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION),
        response ->
            callback.accept(
                ((DescribeQuorumResponseData) response)
                    .topics().stream().flatMap(topic -> topic.partitions().stream()).findFirst()));
  }

  private QuorumSettings quorum(
      LogDirIdentity identity, List<BrokerIncarnation.Listener> advertised) {
    QuorumAddress address =
        advertised.isEmpty()
            ? null
            : new QuorumAddress(advertised.get(0).host(), advertised.get(0).port());
    Map<String, QuorumAddress> others = new TreeMap<>();
    advertised.stream()
        .skip(1)
        .forEach(one -> others.put(one.name(), new QuorumAddress(one.host(), one.port())));
    return new QuorumSettings(
        settings.nodeId(),
        identity.directoryId(),
        identity.clusterId(),
        cluster.controllerListener(),
        address,
        cluster.bootstrapServers(),
        cluster.isController(),
        cluster.quorumTimeouts(),
        settings.metadataSnapshots(),
        cluster.staticVoters(),
        others);
  }

  private ControllerConfig controllerSettings() {
    return new ControllerConfig(
        settings.nodeId(),
        settings.numPartitions(),
        settings.defaultReplicationFactor(),
        settings.deleteTopicEnable(),
        settings.texts());
  }

  private void tellLeader(Leadership now) {
    MetadataLog current = log;
    QuorumAddress address = current == null ? null : current.leaderAddress();
    ActiveController leader =
        new ActiveController(now.leaderId(), now.epoch(), now.isActive(), address);
    active = leader;
    data.execute(() -> known.set(leader));
  }

  /** Accepts a connection to the controller listener; on the control shard, after {@link #open}. */
  Connection.Listener accept(Connection connection, @Nullable SaslListener sasl) {
    return new ClientConnection(connection, control, registry, metrics, mistakes, sasl, null);
  }

  /** A handler that passes a request to the local Raft client, and responds on the data shard. */
  RequestHandler quorumFromData() {
    return request -> {
      short version = request.version();
      ApiMessage asked = request.body().data();
      Consumer<ApiMessage> answer =
          response -> data.execute(() -> answerIfThere(request, response));
      control.execute(() -> raft().handle(version, asked, answer));
    };
  }

  private static void answerIfThere(Request request, ApiMessage response) {
    if (!request.isAbandoned()) {
      request.answer(response);
    }
  }

  private RaftMetadataLog raft() {
    if (log instanceof RaftMetadataLog raft) {
      return raft;
    }
    throw new IllegalStateException(ApiKeys.DESCRIBE_QUORUM + " needs a Raft metadata log");
  }

  /** Resigns if this node leads the quorum, and then closes the log; on the control shard. */
  void close(Consumer<@Nullable Throwable> done) {
    MetadataLog open = log;
    if (open instanceof RaftMetadataLog && open.state().leaderId() == settings.nodeId()) {
      open.resign();
      var unused = control.timers().schedule(RESIGN_MS, () -> done.accept(closeLog(open)));
    } else {
      done.accept(closeLog(open));
    }
  }

  private static @Nullable Throwable closeLog(@Nullable MetadataLog open) {
    try {
      if (open != null) {
        open.close();
      }
      return null;
    } catch (IOException e) {
      return e;
    }
  }
}
