package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Authorization;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ClusterConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.controller.Controller;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.FormatUpgrade;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.membership.ActiveController;
import dev.tidemark.membership.KnownController;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.SaslListener;
import dev.tidemark.quorum.BootstrapRecords;
import dev.tidemark.quorum.KnownControllers;
import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.MetadataLog;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumMetrics;
import dev.tidemark.quorum.QuorumNodeConfig;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.RaftMetadataLog;
import dev.tidemark.quorum.SingleVoterLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The components on a node's control shard: the metadata log, the controller, and the handlers of
 * the controller listener.
 */
final class ControlPlane {
  private static final Logger LOG = LoggerFactory.getLogger(ControlPlane.class);

  /**
   * The delay before each check for a mismatched controller address; longer than an election takes.
   */
  private static final long ADDRESS_CHECK_MS = 5_000;

  /** A follower's high watermark ends with its log, so it looks caught up after every fetch. */
  private static final long CATCH_UP_MS = 2_000;

  /**
   * How long this node keeps its metadata log open after resigning, so that the next leader can
   * take over.
   */
  private static final long RESIGN_MS = 200;

  private final BrokerConfig config;
  private final ClusterConfig cluster;
  private final MetadataView view;
  private final Shard data;
  private final Shard control;
  private final NodeDialers dialers;
  private final KnownController known = new KnownController();
  private final HandlerRegistry registry;
  private final RequestMetrics metrics;
  private final ClientErrorLogLimiter clientErrors;
  private ActiveController active = ActiveController.NONE;
  private List<Uuid> directoryIds = List.of();
  private Consumer<String> fatalErrorHandler = LOG::error;
  private @Nullable MetadataLog log;
  private volatile @Nullable Controller controller;

  ControlPlane(
      BrokerConfig config, MetadataView view, Shard data, Shard control, NodeDialers dialers) {
    this.config = config;
    this.cluster = config.cluster();
    this.view = view;
    this.data = data;
    this.control = control;
    this.dialers = dialers;
    this.registry =
        new HandlerRegistry(
            AuthorizerConfigs.isEnabled(config)
                ? new Authorization(
                    AuthorizerConfigs.forAuthorizer(config),
                    this::committed,
                    this::isCaughtUp,
                    control.clock())
                : null);
    this.metrics = new RequestMetrics(control.clock());
    this.clientErrors = new ClientErrorLogLimiter(control.clock(), control.timers());
  }

  /** Tracks which controller is active. The returned object is owned by the data shard. */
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
    Controller localController = controller;
    return localController == null ? MetadataImage.EMPTY : localController.image();
  }

  /**
   * Whether this node has applied the committed metadata. Until it has, the metadata may come from
   * an old snapshot and contain ACLs that have since been revoked.
   */
  boolean isCaughtUp() {
    return log instanceof RaftMetadataLog raft
        && raft.hasDeliveredCommitted()
        && committed().features().metadataVersion().isPresent();
  }

  /** Like {@link #isCaughtUp}, but also true of a standalone node, which follows no other. */
  boolean isCurrent() {
    return log instanceof SingleVoterLog || isCaughtUp();
  }

  /**
   * Opens the metadata log and joins the quorum; on the control shard.
   *
   * @param logDir the log directory that holds the metadata log
   * @param advertised this node's controller addresses, in listener order
   */
  void open(Directory logDir, LogDirIdentity identity, List<BrokerIncarnation.Listener> advertised)
      throws IOException {
    KnownControllers controllers = new KnownControllers(logDir, cluster.controllerListener());
    List<QuorumAddress> stored = cluster.isStandalone() ? List.of() : controllers.read();
    MetadataLog opened =
        cluster.isStandalone()
            ? new SingleVoterLog(
                logDir,
                config.nodeId(),
                identity.directoryId(),
                control.clock(),
                config.metadataSnapshots())
            : new RaftMetadataLog(
                logDir, quorumConfig(identity, advertised, stored), control, dialers.quorum());
    log = opened;
    WitnessedProbe probe =
        new WitnessedProbe(
            config.nodeId(),
            new ListenerProbe(dialers.probe(), cluster.interBrokerListener()),
            this::voters,
            dialers.quorum(),
            control.timers());
    Controller localController =
        new Controller(
            opened,
            view,
            control,
            data,
            controllerConfig(),
            cluster.brokerControl(identity.clusterId()),
            cluster.isStandalone() ? BrokerProbe.none() : probe);
    controller = localController;
    localController.bootstrapWith(BootstrapRecords.read(logDir));
    localController.onLeaderChange(this::onLeaderChange);
    if (opened instanceof RaftMetadataLog raft && cluster.isController()) {
      ControllerHandlers.register(
          registry, localController, raft, probe, config, identity, control);
      // A replaced disk fetches whenever it is started, and would pass for the node's new one.
      raft.hideObservers((id, directoryId) ->
          ReplacedDirectories.containsAny(committed(), id, List.of(directoryId)));
      localController.manageMembers(
          raft, quorumConfig(identity, advertised, stored), dialers.quorum());
    }
    FormatUpgrade format = new FormatUpgrade(logDir, identity);
    localController.onCommit(() -> {
      format.onCommit(committed());
      if (isReplaced()) {
        control.timers().schedule(CATCH_UP_MS, this::stopAsReplaced);
      }
      // Old records name voters that may be gone.
      if (!committed().cluster().controllers().isEmpty()) {
        control.execute(() -> controllers.update(isCaughtUp() ? voters() : List.of()));
      }
    });
    localController.start();
  }

  /** Routes quorum failures to {@code outcome}. Call in the same shard event as {@link #open}. */
  void reportTo(NodeOutcome outcome) {
    if (log instanceof RaftMetadataLog raft) {
      fatalErrorHandler = reason -> data.execute(() -> outcome.onFatalError(reason));
      raft.onFatalError(fatalErrorHandler);
      raft.checkForCopy();
      control.timers().schedule(ADDRESS_CHECK_MS, () -> checkAddresses(raft, outcome));
    }
  }

  /** Makes the node stop once the metadata lists one of its log directories as replaced. */
  void stopIfReplaced(List<Uuid> ownDirectoryIds) {
    directoryIds = ownDirectoryIds;
  }

  private boolean isReplaced() {
    return ReplacedDirectories.containsAny(committed(), config.nodeId(), directoryIds);
  }

  /** Waits for the latest metadata, in which an operator may have readmitted the disk. */
  private void stopAsReplaced() {
    if (isCaughtUp() && isReplaced()) {
      directoryIds = List.of();
      fatalErrorHandler.accept(ReplacedDirectories.explain(config.nodeId()));
    }
  }

  /** Stops a node on a copy of a running broker's disk for good; on the control shard. */
  void excludeAsCopy() {
    raft().excludeAsCopy();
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
    return new ControllerMetrics(
        this::committed, () -> active, controller()::uncleanElections, control.clock());
  }

  /** Call on the control shard. */
  List<QuorumVoter> voters() {
    return log instanceof RaftMetadataLog raft ? raft.voters() : List.of();
  }

  /**
   * Calls back with each node's progress if this node leads a Raft quorum; on the control shard.
   */
  void describeQuorum(Consumer<Optional<DescribeQuorumResponseData.PartitionData>> callback) {
    if (!active.isLocal() || !(log instanceof RaftMetadataLog raft)) {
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

  private QuorumNodeConfig quorumConfig(
      LogDirIdentity identity,
      List<BrokerIncarnation.Listener> advertised,
      List<QuorumAddress> stored) {
    QuorumAddress address =
        advertised.isEmpty()
            ? null
            : new QuorumAddress(advertised.get(0).host(), advertised.get(0).port());
    Map<String, QuorumAddress> others = new TreeMap<>();
    advertised.stream()
        .skip(1)
        .forEach(one -> others.put(one.name(), new QuorumAddress(one.host(), one.port())));
    return new QuorumNodeConfig(
        config.nodeId(),
        identity.directoryId(),
        identity.clusterId(),
        cluster.controllerListener(),
        address,
        Stream.concat(cluster.bootstrapServers().stream(), stored.stream()).distinct().toList(),
        cluster.isController(),
        cluster.quorumTimeouts(),
        config.metadataSnapshots(),
        cluster.staticVoters(),
        others,
        cluster.listedControllers());
  }

  private ControllerConfig controllerConfig() {
    return new ControllerConfig(
        config.nodeId(),
        config.numPartitions(),
        config.defaultReplicationFactor(),
        config.deleteTopicEnable(),
        config.get(SupportedConfigs.TIDEMARK_CONTROLLER_BATCH_PARTITIONS),
        config.texts());
  }

  Optional<QuorumMetrics> quorumMetrics() {
    return Optional.ofNullable(log).map(MetadataLog::metrics);
  }

  private void onLeaderChange(Leadership leadership) {
    MetadataLog current = log;
    QuorumAddress address = current == null ? null : current.leaderAddress();
    ActiveController leader =
        new ActiveController(
            leadership.leaderId(), leadership.epoch(), leadership.isActive(), address);
    active = leader;
    data.execute(() -> known.set(leader));
  }

  /** Accepts a connection to the controller listener; on the control shard, after {@link #open}. */
  Connection.Listener accept(Connection connection, @Nullable SaslListener sasl) {
    return new ClientConnection(connection, control, registry, metrics, clientErrors, sasl, null);
  }

  /** A handler that passes a request to the local Raft client, and responds on the data shard. */
  RequestHandler localQuorumHandler() {
    return request -> {
      short version = request.version();
      ApiMessage body = request.body().data();
      Consumer<ApiMessage> onResponse =
          response -> data.execute(() -> respondUnlessAbandoned(request, response));
      control.execute(() -> raft().handle(version, body, onResponse));
    };
  }

  private static void respondUnlessAbandoned(Request request, ApiMessage response) {
    if (!request.isAbandoned()) {
      request.respond(response);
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
    if (controller != null) {
      controller().stopManagingMembers();
    }
    MetadataLog open = log;
    if (open instanceof RaftMetadataLog && open.state().leaderId() == config.nodeId()) {
      open.resign();
      var _ = control.timers().schedule(RESIGN_MS, () -> done.accept(closeLog(open)));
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
