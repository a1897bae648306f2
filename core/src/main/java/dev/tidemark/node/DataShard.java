package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Authorization;
import dev.tidemark.api.CoordinatorProofs;
import dev.tidemark.api.ServingLease;
import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.cluster.MetadataHandler;
import dev.tidemark.api.cluster.ShardMetadataHandler;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.RemoteConfigs;
import dev.tidemark.config.ReplicationConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.cut.ShardCut;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.ObjectStores;
import dev.tidemark.env.Shard;
import dev.tidemark.freshness.LeadershipProof;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.link.LinkDialers;
import dev.tidemark.link.LinkQuotas;
import dev.tidemark.link.Mirrors;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.ClusterPartitionCalls;
import dev.tidemark.membership.ControllerChannel;
import dev.tidemark.membership.DeadBrokers;
import dev.tidemark.membership.LeaseOrRounds;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.membership.ShardStatus;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.metadata.UncleanTopics;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.monitor.ShardMonitor;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.SaslListener;
import dev.tidemark.network.WaitingConnections;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.request.HostedLostTails;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.RackAwareSelector;
import dev.tidemark.partition.request.ReplicaSelector;
import dev.tidemark.partition.request.ShardPartitions;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.records.RecordAccess;
import dev.tidemark.repair.compare.ReplicaComparer;
import dev.tidemark.repair.scrub.PeerChecks;
import dev.tidemark.repair.scrub.SourceChecks;
import dev.tidemark.replication.Replication;
import dev.tidemark.replication.SharedThrottles;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.share.ShareContext;
import dev.tidemark.share.SharePartitions;
import dev.tidemark.share.ShareStats;
import dev.tidemark.tier.Overdraft;
import dev.tidemark.tier.Tiers;
import dev.tidemark.tier.leader.TierUpkeep;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * The state of one data shard: a view of the metadata, its share of the replicas, their periodic
 * work, and its connections. It is created on shard 0; every method runs on its own shard.
 */
final class DataShard {
  private final Shared node;
  private final BrokerConfig config;
  private final ShardCalls<DataShard> shards;
  private final Shard shard;
  private final Dialer dialer;
  private final LinkDialers linkDialers;
  private final MetadataView view;
  private final Partitions partitions;
  private final HandlerRegistry registry;
  private final RequestMetrics requestMetrics;
  private final ClientErrorLogLimiter clientErrors;
  private final WaitingConnections connections = new WaitingConnections();
  private final ClientQuotas quotas;
  private final ShardMonitor monitor;
  private final PartitionRouter router;
  private final RecordAccess records;
  private final ShareStats shareStats;
  private @Nullable SharePartitions sharePartitions;
  private @Nullable Wired wired;

  /**
   * The state that all shards of a node share.
   *
   * @param services use on shard 0 only, unless a method says otherwise
   * @param fatalErrorHandler use on shard 0 only
   */
  record Shared(
      BrokerConfig config,
      Membership membership,
      NodeStorage storage,
      ClientQuotas quotas,
      SharedThrottles throttles,
      LinkQuotas linkQuotas,
      ObjectStores stores,
      Overdraft overdraft,
      List<Directory> restored,
      Supplier<Handlers> services,
      Consumer<String> fatalErrorHandler) {}

  /**
   * The components that set timers or listen to the view, and so must be created on the shard
   * itself.
   */
  private record Wired(
      ShardMembership membership,
      Replication replication,
      Mirrors mirrors,
      TierUpkeep tiering,
      ShardStorage storage,
      ServingLease lease,
      ShardPartitions partitions,
      ShardCut cut) {}

  DataShard(
      Shared node,
      ShardCalls<DataShard> shards,
      MetadataView view,
      Dialer dialer,
      LinkDialers linkDialers) {
    this.node = node;
    this.config = node.config;
    this.shards = shards;
    this.shard = shards.shard(shards.here());
    this.dialer = dialer;
    this.linkDialers = linkDialers;
    this.view = view;
    this.partitions =
        new Partitions(view, shards.placement().share(shards.here()), config.heap().maxOpenLogs());
    partitions.setHasRegistry(config.schemasListener().isPresent());
    this.quotas = node.quotas.forShard(() -> view.image().clientQuotas());
    this.requestMetrics = new RequestMetrics(shard.clock());
    this.clientErrors = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    // Always caught up: the view contains this incarnation's registration, and therefore every ACL
    // change made before the broker started.
    Authorization authorization =
        AuthorizerConfigs.isEnabled(config)
            ? new Authorization(
                AuthorizerConfigs.forAuthorizer(config), view::image, () -> true, shard.clock())
            : null;
    if (authorization != null) {
      authorization.refresh();
      view.addListener((delta, image) -> authorization.refresh());
    }
    this.registry = new HandlerRegistry(authorization);
    this.monitor = new ShardMonitor(config.nodeId(), shard, partitions.share(), partitions);
    this.shareStats =
        new ShareStats(ShareGroups.partitionBytes(config, shards.placement().count()));
    this.router = new PartitionRouter(shards.map(other -> other.wired().partitions));
    this.records = new RecordAccess(config.nodeId(), router, view, shards.map(DataShard::records));
  }

  void wire() {
    int nodeId = config.nodeId();
    LongSupplier brokerEpoch = node.membership::brokerEpoch;
    ShardMembership membership = new ShardMembership(config, node.membership, shards, view);
    LedPartitionCalls calls = new ClusterPartitionCalls(nodeId, brokerEpoch, view, membership);
    ReplicaComparer comparer =
        new ReplicaComparer(
            config,
            shard,
            partitions,
            view,
            dialer,
            calls,
            (id, offset) -> storage().scrubber().suspect(id, offset));
    ReplicationConfig replicating = config.replication(config.cluster().interBrokerListener());
    SourceChecks sources =
        new SourceChecks(
            shard.timers(),
            () -> new PeerChecks(nodeId, shard, view, dialer, replicating.listener()));
    Replication replication =
        new Replication(
            nodeId,
            shard,
            partitions.share(),
            view,
            dialer,
            membership,
            brokerEpoch,
            replicating,
            node.throttles,
            new ShardRepairs(comparer, sources, () -> storage().logs(), shard.timers()));
    DeadBrokers dead =
        new DeadBrokers(
            nodeId,
            view,
            new ListenerProbe(dialer, config.cluster().interBrokerListener()),
            shard.clock(),
            node.membership.lease().refusals());
    partitions.setProofs(
        new LeaseOrRounds(
            node.membership.lease(),
            replication.rounds(),
            new UncleanTopics(view, new EffectiveConfigs(nodeId, config.texts())),
            partitions::forEachLeader,
            () -> {
              connections.closeAll();
              if (shards.here() == 0) {
                dead.check();
              }
            },
            shards));
    TierUpkeep tiering = tiering(membership, calls);
    replication.setLeaderCheck(tiering::onLeading);
    ReadGates gates = gates(membership, replication);
    Mirrors mirrors =
        new Mirrors(
            new Mirrors.Ports(nodeId, brokerEpoch, membership, linkDialers, partitions.tiers()),
            shard,
            view,
            gates,
            replicating.fetching(),
            node.linkQuotas);
    view.addListener(mirrors);
    gates.setSources(mirrors);
    replication.setMirrors(mirrors::onMirroring);
    ShardStorage storage =
        new ShardStorage(
            node.storage,
            view,
            partitions,
            new TopicConfigs(nodeId, config.texts(), config.producerIdExpirationMs()),
            replication,
            comparer,
            calls,
            dialer,
            new StorageOwner());
    if (!config.cluster().isStandalone()) {
      storage.logs().roles().deferFor(membership.handovers());
    }
    ServingLease lease =
        new ServingLease(
            node.membership.lease(),
            nodeId,
            shards,
            new CoordinatorProofs(router, view, shard.inApplicationTime().clock()));

    view.addListener(lease); // must follow the listener that applies roles
    view.addListener(tiering); // as must this one
    wired =
        new Wired(
            membership,
            replication,
            mirrors,
            tiering,
            storage,
            lease,
            owned(gates, replication),
            new ShardCut(partitions, replication.cutHold(), shard));
  }

  private TierUpkeep tiering(ControllerChannel controller, LedPartitionCalls calls) {
    Tiers.Ports ports =
        new Tiers.Ports(
            node.membership.clusterId(),
            node.stores,
            new EffectiveConfigs(config.nodeId(), config.texts()),
            node.overdraft,
            (request, timeoutMs, handler) ->
                controller.send(
                    ApiKeys.ALTER_PARTITION,
                    request
                        .setBrokerId(config.nodeId())
                        .setBrokerEpoch(node.membership.brokerEpoch()),
                    timeoutMs,
                    handler));
    long cacheBytes = config.heap().remoteCacheBytes(config.get(RemoteConfigs.CACHE_BYTES));
    partitions.setTiers(new Tiers(shard, view, ports, cacheBytes / shards.placement().count()));
    TierUpkeep upkeep =
        new TierUpkeep(
            shard,
            config,
            view,
            partitions,
            calls,
            node.restored,
            (id, offset) -> storage().scrubber().suspect(id, offset));
    partitions.tiers().setUpkeep(upkeep);
    return upkeep;
  }

  private ReadGates gates(LeadershipProof leadership, Replication replication) {
    return new ReadGates(
        new ReadGates.Config(
            config.nodeId(),
            config.get(SupportedConfigs.TIDEMARK_READ_WAIT_MS),
            config.get(SupportedConfigs.REPLICA_FETCH_WAIT_MAX_MS)),
        shard,
        view,
        leadership,
        partitions.proofs(),
        replication::newReadPointChannel);
  }

  private ShardPartitions owned(ReadGates gates, Replication replication) {
    ReplicaSelector selector =
        config.readsFromNearestReplica()
            ? new RackAwareSelector(view, config.nodeId(), gates)
            : ReplicaSelector.LEADER;
    return new ShardPartitions(
        shard, partitions, selector, gates, () -> replication.newSession(partitions));
  }

  boolean isWired() {
    return wired != null;
  }

  private Wired wired() {
    return requireNonNull(wired, "the shard has not started");
  }

  /** Registers the APIs that every shard serves itself. Call once all logs are open. */
  void register() {
    ShardCalls<Handlers> services = shards.with(any -> node.services.get());
    RecordHandlers.register(
        config,
        this,
        node.membership.clusterId(),
        (id, producerId, epoch, written, mode, done) ->
            services.call(
                0,
                (first, result) ->
                    first
                        .transactions()
                        .verifier()
                        .verify(id, producerId, epoch, written, mode, result),
                done,
                ShardCalls::rethrow));
    wired().tiering.start();
    monitor.watch(view, storage().scrubber(), storage().comparer(), storage().overdue(), mirrors());
  }

  /**
   * Registers the APIs that this shard serves itself, and hands all other APIs off to the registry
   * of shard 0.
   */
  void registerWithHandoff(HandlerRegistry first) {
    register();
    MetadataHandler metadata = node.services.get().metadataHandlerFor(this, node.membership);
    registry.addWaiting(
        ApiKeys.METADATA,
        new ShardMetadataHandler(
            shard,
            view,
            registry.guarded(ApiRule.METADATA, metadata),
            first.handoff(ApiKeys.METADATA, shard, shards.shard(0))));
    registry.handOffOthers(first, shard, shards.shard(0));
  }

  ShardStatus status() {
    return new ShardStatus(wired().membership.appliedOffset(), storage().replicaReports());
  }

  void stop(Runnable done) {
    mirrors().stop();
    wired().tiering.stop();
    storage().stop(shards.here() == 0 ? node.services.get()::stop : () -> {}, done);
  }

  Connection.Listener accept(Connection connection, @Nullable SaslListener sasl) {
    shard.requireCurrent();
    return connections.add(
        new ClientConnection(
            connection, shard, registry, requestMetrics, clientErrors, sasl, quotas));
  }

  Connection.Listener acceptOwn(Connection connection) {
    shard.requireCurrent();
    return connections.add(
        new ClientConnection(connection, shard, registry, requestMetrics, clientErrors, null, null)
            .as(Authorization.THIS_NODE));
  }

  /**
   * Creates this shard's metrics. {@code controller} is null on every shard but shard 0. Callable
   * on any thread.
   */
  NodeMetrics metrics(@Nullable ControllerMetrics controller) {
    return new NodeMetrics(
        partitions,
        requestMetrics,
        storage().logs(),
        controller,
        monitor,
        shareStats,
        () -> Transactions.lateBeforeMs(config, shard));
  }

  SharePartitions sharePartitions() {
    if (sharePartitions == null) {
      sharePartitions =
          new SharePartitions(
              new ShareContext(
                  shard,
                  view,
                  partitions,
                  router,
                  shards.with(any -> node.services.get().shareGroups().services()),
                  shareStats));
      monitor.watch(sharePartitions);
    }
    return sharePartitions;
  }

  HostedLostTails lostTails() {
    return new HostedLostTails(
        config.nodeId(),
        partitions,
        storage().logs()::logDirStatuses,
        storage().logs()::leaving,
        replication().losses());
  }

  Shard shard() {
    return shard;
  }

  ShardCalls<DataShard> shards() {
    return shards;
  }

  Dialer dialer() {
    return dialer;
  }

  MetadataView view() {
    return view;
  }

  Partitions partitions() {
    return partitions;
  }

  HandlerRegistry registry() {
    return registry;
  }

  PartitionRouter router() {
    return router;
  }

  ClientQuotas quotas() {
    return quotas;
  }

  RecordAccess records() {
    return records;
  }

  ShardMonitor monitor() {
    return monitor;
  }

  ShardStorage storage() {
    return wired().storage;
  }

  Replication replication() {
    return wired().replication;
  }

  Mirrors mirrors() {
    return wired().mirrors;
  }

  ShardCut cut() {
    return wired().cut;
  }

  ServingLease lease() {
    return wired().lease;
  }

  private final class StorageOwner implements ShardStorage.Owner {
    @Override
    public void onReportsNeeded() {
      shard.execute(wired().membership::sendHeartbeatNow);
    }

    @Override
    public void wentOffline(LogId id) {
      if (shards.here() == 0) { // shard 0 hosts the coordinators' partitions
        node.services.get().wentOffline(id);
      }
    }

    @Override
    public void onFatalError(String reason) {
      shards.run(0, first -> node.fatalErrorHandler.accept(reason));
    }
  }
}
