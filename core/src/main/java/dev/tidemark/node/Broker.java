package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Authorization;
import dev.tidemark.acl.Permissions;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.freshness.LeadershipProof;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.membership.BrokerLifecycle;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.monitor.ReplicationMonitor;
import dev.tidemark.network.SaslListener;
import dev.tidemark.quorum.ExclusionMarker;
import dev.tidemark.quorum.MetadataReplacement;
import dev.tidemark.quorum.QuorumMetrics;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.RefetchMarker;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.records.RecordAccess;
import dev.tidemark.shard.Failures;
import dev.tidemark.topic.AutoTopicCreation;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.ScramImage;
import org.jspecify.annotations.Nullable;

/**
 * A node: a controller, a broker or both, running on the given shards and log directories. It is
 * started once and stopped once, and must be discarded if its startup or shutdown fails.
 *
 * <p>This class orders the startup and shutdown of the {@link ControlPlane}, the {@link Membership}
 * and the {@link DataShards}. A standalone node takes the same steps as a node in a cluster. "The
 * data shard" below means shard 0.
 */
public final class Broker {
  private final BrokerConfig config;
  private final Shard data;
  private final Shard control;
  private final List<Directory> directories;
  private final Consumer<String> fatalErrorHandler;
  private final String bootId;
  private final DataShards dataShards;
  private final Dialer controllerDialer;
  private final ControlPlane controlPlane;
  private final Map<String, List<SaslListener>> saslListeners = new HashMap<>();
  private Runnable whenControllerServes = () -> {};
  private @Nullable Membership membership;

  /**
   * Creates a node without starting it.
   *
   * @param data the shards for connections and partitions; see {@link #shardCount}
   * @param control the shard of the metadata log, which may block
   * @param directories the formatted log directories; the first holds the metadata log
   * @param fatalErrorHandler called on the data shard, with a one-line reason, when the node must
   *     be stopped
   * @param bootId identifies one boot of the machine; empty if unknown
   * @param controls the parts of the process that dynamic configs change
   * @param dialers connect to other nodes
   */
  public Broker(
      BrokerConfig config,
      List<Shard> data,
      Shard control,
      List<Directory> directories,
      Consumer<String> fatalErrorHandler,
      String bootId,
      NodeControls controls,
      NodeDialers dialers) {
    this.config = config;
    this.data = data.get(0);
    this.controllerDialer = dialers.controller();
    this.control = control;
    this.directories = List.copyOf(directories);
    this.fatalErrorHandler = fatalErrorHandler;
    this.bootId = bootId;
    this.dataShards = new DataShards(config, data, dialers, controls, fatalErrorHandler);
    this.controlPlane = new ControlPlane(config, dataShards.view(), this.data, control, dialers);
  }

  /**
   * Calls back with the metadata quorum's progress, or with an empty result if this node does not
   * lead the quorum. Call on the control shard.
   */
  public void describeQuorum(
      Consumer<Optional<DescribeQuorumResponseData.PartitionData>> callback) {
    controlPlane.describeQuorum(callback);
  }

  /**
   * Calls back on the control shard with the voters that this node knows, even without an active
   * controller; none on a standalone node. Callable on any thread.
   */
  public void knownVoters(Consumer<List<QuorumVoter>> callback) {
    control.execute(() -> callback.accept(controlPlane.voters()));
  }

  /** The result of {@link #knownVoters}, for callers on the control shard. */
  public List<QuorumVoter> voters() {
    return controlPlane.voters();
  }

  /** Whether this node has applied what the quorum has committed; call on the control shard. */
  public boolean isMetadataCurrent() {
    return controlPlane.isCurrent();
  }

  /**
   * The service that creates topics on first use. Use on the data shard, once the broker has
   * started.
   */
  public AutoTopicCreation topicCreation() {
    return dataShards.services().topicCreation();
  }

  /** The metrics of the metadata log, if it is open; use on the control shard. */
  public Optional<QuorumMetrics> quorumMetrics() {
    return controlPlane.quorumMetrics();
  }

  /** The metrics of a controller-only node; use on the control shard. */
  public ControllerMetrics controllerMetrics() {
    return controlPlane.controllerMetrics();
  }

  /**
   * A caller's permissions; null without an authorizer. Use on the data shard, or on the control
   * shard of a controller-only node.
   */
  public @Nullable Permissions permissions(
      KafkaPrincipal principal, InetAddress address, String request) {
    Authorization authorization =
        config.cluster().isBroker()
            ? dataShards.all().get(0).registry().authorization()
            : controlPlane.authorization();
    return authorization == null ? null : authorization.of(principal, address, request);
  }

  /** The client quotas. Use on the data shard, once the broker has started. */
  public ClientQuotas quotas() {
    return dataShards.all().get(0).quotas();
  }

  /** A read-only view of the node's state, for the simulator's checks. */
  public NodeInsight insight() {
    return new NodeInsight(dataShards, controlPlane::committed, () -> metrics(0));
  }

  /**
   * The number of data shards that the started broker uses: all those it was given, or only one if
   * the cluster may still have nodes of an earlier release.
   */
  public int shardCount() {
    return Math.max(1, dataShards.all().size());
  }

  /** The acceptor for new connections on a data shard; available once the node has started. */
  public Connection.Acceptor acceptor(int shard) {
    return connection -> dataShards.all().get(shard).accept(connection, sasl(connection, shard));
  }

  /** Accepts a connection from this process, which needs no SASL exchange; on data shard 0. */
  public Connection.Listener acceptInProcess(Connection connection) {
    return dataShards.all().get(0).accept(connection, null);
  }

  /** Like {@link #acceptInProcess}, for the node's own requests, which need no ACL. */
  public Connection.Listener acceptOwn(Connection connection) {
    return dataShards.all().get(0).acceptOwn(connection);
  }

  /**
   * Calls back with true once shard 0 has applied all metadata that was committed before this call,
   * or with false if the controller did not confirm that. Call on data shard 0.
   */
  public void confirmMetadata(Consumer<Boolean> done) {
    LeadershipProof proof = requireNonNull(membership).lifecycle().leadershipProof();
    if (proof.needsRound(true)) {
      proof.startRound(done, done);
    } else {
      done.accept(true);
    }
  }

  private @Nullable SaslListener sasl(Connection connection, int shard) {
    List<SaslListener> byShard = saslListeners.get(connection.listenerName());
    return byShard == null ? null : byShard.get(shard);
  }

  /** Requires SASL authentication on a listener. Call before {@link #start}. */
  public void requireSasl(String listenerName, List<SaslListener> byShard) {
    saslListeners.put(listenerName, List.copyOf(byShard));
  }

  /** The committed metadata known to this node; callable on any thread. */
  public MetadataImage committedMetadata() {
    return controlPlane.committed();
  }

  /** The committed SCRAM credentials known to this node; callable on any thread. */
  public ScramImage scramCredentials() {
    return controlPlane.committed().scram();
  }

  /**
   * The service for reading records at a consistency level, and for writing records and getting
   * their position. Available once the broker has started.
   */
  public RecordAccess records() {
    return dataShards.all().get(0).records();
  }

  /**
   * Counts an exception from an event of a data shard. Call on that shard, once the node has
   * started.
   */
  public void onEventFailed(int shard, Throwable failure) {
    if (shard < dataShards.all().size()) {
      dataShards.all().get(shard).monitor().failures().add(failure);
    }
  }

  /** The metrics of one data shard. Use on that shard, once the node has started. */
  public NodeMetrics metrics(int shard) {
    ControllerMetrics controller =
        new ControllerMetrics(
            dataShards.view()::image,
            controlPlane.known()::current,
            controlPlane.controller()::uncleanElections,
            data.clock());
    return dataShards.all().get(shard).metrics(shard == 0 ? controller : null);
  }

  /** The source of per-partition and per-follower measurements; on the data shard. */
  public ReplicationMonitor replication() {
    return dataShards.services().monitor();
  }

  /**
   * The acceptor for new connections to the controller listener, on the control shard. Available
   * once the action passed to {@link #whenControllerServes} runs.
   */
  public Connection.Acceptor controllerAcceptor() {
    return connection -> controlPlane.accept(connection, sasl(connection, 0));
  }

  /**
   * Sets an action to run on the control shard once the controller can accept connections. Other
   * nodes must be able to connect before this node's startup completes. Call before {@link #start}.
   */
  public void whenControllerServes(Runnable action) {
    whenControllerServes = action;
  }

  /**
   * Starts the node: checks the log directories, opens the metadata log, registers the broker and
   * opens its logs. The startup is complete when the controller unfences the broker. This method,
   * {@link #stop} and {@link #controlledShutdown} all complete {@code reply} with this node, on the
   * data shard.
   *
   * @param advertised the advertised listeners, with their bound ports
   * @param advertisedController the addresses of this node's controller
   */
  public void start(
      List<BrokerIncarnation.Listener> advertised,
      List<BrokerIncarnation.Listener> advertisedController,
      Reply<Broker> reply) {
    control.execute(() ->
        Failures.tryRun(
            () -> {
              NodeOutcome reported = new NodeOutcome(reply, fatalErrorHandler);
              startControl(advertised, advertisedController, reported);
              controlPlane.reportTo(reported);
            },
            e -> data.execute(() -> reply.fail(e))));
  }

  /**
   * Whether this node may start without a metadata log and fetch it from the quorum. A controller
   * may do so only as an observer. That requires a new log directory, whose id is not a voter's,
   * and no static voters, since those could start an empty cluster; or an operator's word that the
   * node is no longer a voter.
   */
  private boolean canFetchMetadataLog() throws IOException {
    var cluster = config.cluster();
    boolean isNew = cluster.staticVoters().isEmpty() && LogDirectories.isUnused(directories.get(0));
    return !cluster.isController()
        || (!cluster.isStandalone() && (isNew || RefetchMarker.isIn(directories.get(0))));
  }

  private void startControl(
      List<BrokerIncarnation.Listener> advertised,
      List<BrokerIncarnation.Listener> advertisedController,
      Reply<Broker> reply)
      throws IOException {
    List<LogDirIdentity> identities = LogDirectories.load(directories, config.nodeId());
    MetadataReplacement.finish(directories.get(0));
    ExclusionMarker.requireAbsent(directories.get(0));
    LogDirectories.requireMetadataLog(directories, canFetchMetadataLog());
    List<LogDirectory> logDirs = new ArrayList<>();
    for (int i = 0; i < directories.size(); i++) {
      LogDirectories.migrate(directories.get(i), identities.get(i));
      if (RestoredMarker.isIn(directories.get(i))) {
        dataShards.restored().add(directories.get(i));
      }
      logDirs.add(LogDirectory.load(directories.get(i), identities.get(i).directoryId(), bootId));
    }
    for (LogDirectory logDir : logDirs) {
      logDir.replayJournal(logDirs, control.clock());
    }
    LogDirIdentity first = identities.get(0);
    List<Uuid> directoryIds = identities.stream().map(LogDirIdentity::directoryId).toList();
    controlPlane.stopIfReplaced(directoryIds);
    controlPlane.open(directories.get(0), first, advertisedController);
    whenControllerServes.run();
    if (!config.cluster().isBroker()) {
      data.execute(() -> reply.succeed(this));
      return;
    }
    BrokerIncarnation incarnation =
        new BrokerIncarnation(
            config.nodeId(),
            RandomIds.next(control.randomness()),
            advertised,
            config.rack(),
            directoryIds);
    long metadataEnd =
        logDirs
            .get(0)
            .metadataEndBeforeStartups(controlPlane.controller().quorumState().logEndOffset());
    if (!config.cluster().isStandalone()) {
      logDirs.forEach(logDir -> logDir.beforeRegistering(incarnation.incarnationId(), metadataEnd));
    }
    PreviousIncarnation previous =
        new PreviousIncarnation(logDirs, metadataEnd, !dataShards.restored().isEmpty(), config);
    data.execute(() -> join(incarnation, previous, first.clusterId(), reply));
  }

  private void join(
      BrokerIncarnation incarnation,
      PreviousIncarnation previous,
      String clusterId,
      Reply<Broker> reply) {
    dataShards.view().keepDeletions();
    Membership joined =
        new Membership(
            config,
            clusterId,
            incarnation,
            controlPlane,
            dataShards,
            controllerDialer,
            new LifecycleListener(previous.logDirs(), reply));
    membership = joined;
    joined.lifecycle().history(previous);
    joined.lifecycle().whenCopy(() -> control.execute(controlPlane::excludeAsCopy));
    joined.lifecycle().start();
  }

  /** Continues the startup as the broker's lifecycle advances. */
  private final class LifecycleListener implements BrokerLifecycle.Owner {
    private final List<LogDirectory> logDirs;
    private final Reply<Broker> reply;

    LifecycleListener(List<LogDirectory> logDirs, Reply<Broker> reply) {
      this.logDirs = logDirs;
      this.reply = reply;
    }

    @Override
    public void onRegistered() {
      dataShards.start(requireNonNull(membership), logDirs, reply::fail);
    }

    @Override
    public void onUnfenced() {
      reply.succeed(Broker.this);
    }

    @Override
    public void onFailed(Throwable cause) {
      reply.fail(cause);
    }
  }

  /**
   * Shuts the node down cleanly: stops serving, syncs and closes the logs, and writes the clean
   * shutdown markers. The caller stops the transport, before or after.
   */
  public void stop(Reply<Broker> reply) {
    data.execute(() -> stopData(reply));
  }

  private void stopData(Reply<Broker> reply) {
    Membership joined = membership;
    if (joined == null) {
      stopControl(reply);
      return;
    }
    joined.lifecycle().stop();
    dataShards.stop(joined.epochToStore(), () -> stopControl(reply));
  }

  /**
   * Moves this broker's leaderships to other brokers. Call before {@link #stop}, while clients and
   * brokers can still reach this node. Also succeeds if the handover times out.
   */
  public void controlledShutdown(Reply<Broker> reply) {
    data.execute(() -> {
      Membership joined = membership;
      if (joined == null) {
        reply.succeed(this);
      } else {
        joined.lifecycle().startControlledShutdown(() -> reply.succeed(this));
      }
    });
  }

  private void stopControl(Reply<Broker> reply) {
    Membership joined = membership;
    if (joined != null) {
      joined.controller().close();
    }
    control.execute(() ->
        controlPlane.close(failure ->
            data.execute(() -> {
              if (failure == null) {
                reply.succeed(this);
              } else {
                reply.fail(failure);
              }
            })));
  }
}
