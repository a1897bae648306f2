package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Authorization;
import dev.tidemark.api.AutoTopicCreation;
import dev.tidemark.api.FreeSpaceCheck;
import dev.tidemark.api.ServingLease;
import dev.tidemark.api.records.RecordAccess;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.ClusterPartitionCalls;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.SaslListener;
import dev.tidemark.partition.HostedLogs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.replication.Replication;
import dev.tidemark.transaction.InterBroker;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a node has on its data shard: the metadata view, the replicas, their periodic work and the
 * request handlers. Every method runs on that shard.
 */
final class DataShard {
  private final BrokerConfig config;
  private final Shard shard;
  private final Dialer dialer;
  private final Dialer controllerDialer;
  private final Consumer<String> fatalErrorHandler;

  private final MetadataView view = new MetadataView();
  private final Partitions partitions = new Partitions(view);
  private final HandlerRegistry registry;
  private final TopicConfigs topicConfigs;
  private final RequestMetrics requestMetrics;
  private final ClientErrorLogLimiter clientErrors;
  private final ClientQuotas quotas;
  private final Handlers handlers;
  private final DynamicBrokerConfig dynamicConfig;
  private @Nullable NodeStorage nodeStorage;
  private @Nullable ShardStorage storage;
  private @Nullable RecordAccess records;

  DataShard(
      BrokerConfig config,
      Shard shard,
      NodeDialers dialers,
      NodeControls controls,
      Consumer<String> fatalErrorHandler) {
    this.config = config;
    this.shard = shard;
    this.dialer = dialers.brokers();
    this.controllerDialer = dialers.controller();
    this.fatalErrorHandler = fatalErrorHandler;

    this.topicConfigs =
        new TopicConfigs(config.nodeId(), config.texts(), config.producerIdExpirationMs());
    this.quotas =
        new ClientQuotas(
            () -> view.image().clientQuotas(),
            shard.clock(),
            config.get(SupportedConfigs.QUOTA_WINDOW_SIZE_SECONDS),
            config.get(SupportedConfigs.QUOTA_WINDOW_NUM));
    this.requestMetrics = new RequestMetrics(shard.clock());
    this.clientErrors = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    // Handlers are registered only once the view holds this incarnation's registration.
    Authorization authorization =
        AuthorizerConfigs.isEnabled(config)
            ? new Authorization(
                AuthorizerConfigs.forAuthorizer(config),
                view::image,
                () -> storage != null,
                shard.clock())
            : null;
    if (authorization != null) {
      view.addListener((delta, image) -> authorization.refresh());
    }
    this.registry = new HandlerRegistry(authorization);
    this.handlers =
        new Handlers(config, shard, view, partitions, controls.logLevels(), authorization);
    this.dynamicConfig = new DynamicBrokerConfig(config, controls.connectionBounds());
  }

  Shard shard() {
    return shard;
  }

  AutoTopicCreation topicCreation() {
    return handlers.topicCreation();
  }

  TransactionCoordinator transactions() {
    return handlers.transactions().coordinator();
  }

  Dialer controllerDialer() {
    return controllerDialer;
  }

  @Nullable Authorization authorization() {
    return registry.authorization();
  }

  MetadataView view() {
    return view;
  }

  Partitions partitions() {
    return partitions;
  }

  RecordAccess records() {
    return requireNonNull(records, "the broker has not started");
  }

  Connection.Listener accept(Connection connection, @Nullable SaslListener sasl) {
    shard.requireCurrent();
    return new ClientConnection(
        connection, shard, registry, requestMetrics, clientErrors, sasl, quotas);
  }

  NodeMetrics metrics(ControllerMetrics controller) {
    HostedLogs logs = requireNonNull(storage, "the broker has not started").logs();
    return new NodeMetrics(
        partitions,
        requestMetrics,
        logs,
        controller,
        handlers.monitor(),
        handlers.transactions()::lateBeforeMs);
  }

  /** How often periodic work has looked at a partition. */
  long maintenanceVisits() {
    return storage == null ? 0 : storage.maintenanceVisits();
  }

  /**
   * Opens the logs of a registered broker in the background. Then registers the handlers, starts
   * the periodic work and reports to the broker's lifecycle.
   */
  void start(Membership membership, List<LogDirectory> directories, Consumer<Throwable> onFailure) {
    shard.requireCurrent();
    int nodeId = config.nodeId();
    ControllerAccess controller = membership.controller();
    Replication replication =
        new Replication(
            nodeId,
            shard,
            view,
            dialer,
            controller.requests(),
            membership::brokerEpoch,
            config.replication(config.cluster().interBrokerListener()));
    LedPartitionCalls calls =
        new ClusterPartitionCalls(nodeId, membership::brokerEpoch, view, controller.requests());
    NodeStorage node =
        new NodeStorage(config, List.of(shard), directories, membership::brokerEpoch);
    ShardStorage opening =
        new ShardStorage(
            node,
            view,
            partitions,
            topicConfigs,
            replication,
            calls,
            dialer,
            new StorageOwner(membership));
    nodeStorage = node;
    storage = opening;
    HostedLogs logs = opening.logs();
    controller.here().onStorageFailure(logs::suspectMetadataFolder);
    ServingLease lease =
        new ServingLease(membership.lease(), nodeId, shard.clock(), shard.timers());
    partitions.serveWhile(lease::isHeld);

    view.addListener(lease); // after the roles have changed
    membership.watchReplicas(node, opening);
    dynamicConfig.onCleanerSettings(opening::onCleanerConfig);
    dynamicConfig.apply(view.image());
    view.addListener(dynamicConfig);
    FreeSpaceCheck space = new FreeSpaceCheck(nodeId, logs::logDirs, logs::suspectFolders);
    Handlers.Self self =
        new Handlers.Self(
            membership.clusterId(),
            space,
            logs::logDirs,
            logs.moves(),
            replication,
            opening.scrubber(),
            lease,
            membership.life().leadershipProof(),
            new InterBroker(
                nodeId,
                membership::brokerEpoch,
                shard,
                view,
                dialer,
                config.cluster().interBrokerListener()));
    Runnable onOpened =
        () -> {
          records = handlers.register(registry, controller, self);
          membership.life().onLoaded();
        };
    node.prepare(view, () -> opening.open(onOpened, onFailure), onFailure);
  }

  /** Stops the replicas, syncs and closes their logs, and writes the clean shutdown markers. */
  void stop(long brokerEpoch, Runnable whenClosed) {
    shard.requireCurrent();
    NodeStorage node = nodeStorage;
    if (node == null || storage == null) {
      whenClosed.run();
    } else {
      storage.stop(handlers::stop, () -> node.markClean(brokerEpoch, whenClosed));
    }
  }

  private final class StorageOwner implements ShardStorage.Owner {
    private final Membership membership;

    StorageOwner(Membership membership) {
      this.membership = membership;
    }

    @Override
    public void onReportsNeeded() {
      shard.execute(membership.life()::beatNow);
    }

    @Override
    public void wentOffline(LogId id) {
      handlers.wentOffline(id);
    }

    @Override
    public void cannotGoOn(String why) {
      fatalErrorHandler.accept(why);
    }
  }
}
