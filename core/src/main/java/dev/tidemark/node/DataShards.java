package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.link.LinkQuotas;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.ClockSkew;
import dev.tidemark.membership.ShardStatus;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.replica.fetch.QuotaWindow;
import dev.tidemark.replication.SharedThrottles;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.tier.Overdraft;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops a broker's data shards, and forwards metadata to them. Owned by shard 0, except
 * where a method says otherwise.
 *
 * <p>Shard 0 forwards each metadata change to the other shards before applying it. So when a shard
 * receives a message from shard 0, it has already received all the metadata that shard 0 had seen.
 */
final class DataShards {
  private static final Logger LOG = LoggerFactory.getLogger(DataShards.class);

  private final BrokerConfig config;
  private final ClockSkew clockSkew;
  private final List<Shard> available;
  private final NodeDialers dialers;
  private final NodeControls controls;
  private final Consumer<String> fatalErrorHandler;
  private final MetadataView view = new MetadataView();
  private volatile List<DataShard> all = List.of();
  private final List<Directory> restored = new CopyOnWriteArrayList<>();
  private int count;
  private @Nullable Running running;

  private record Running(ShardCalls<DataShard> shards, NodeStorage storage, Handlers services) {}

  DataShards(
      BrokerConfig config,
      List<Shard> available,
      NodeDialers dialers,
      NodeControls controls,
      Consumer<String> fatalErrorHandler) {
    this.config = config;
    long maxSkewMs = config.get(SupportedConfigs.TIDEMARK_CLOCK_SKEW_MAX_MS);
    this.clockSkew =
        new ClockSkew(available.get(0).clock(), config.cluster().isStandalone() ? 0 : maxSkewMs);
    this.available = available.stream().map(one -> ClockGuardedShard.of(one, clockSkew)).toList();
    this.dialers = dialers;
    this.controls = controls;
    this.fatalErrorHandler = fatalErrorHandler;
    view.addListener(this::forwardMetadata);
  }

  ClockSkew clockSkew() {
    return clockSkew;
  }

  /** The log directories that an offline restore has marked. Callable on any thread. */
  List<Directory> restored() {
    return restored;
  }

  Shard first() {
    return available.get(0);
  }

  /** The metadata view of shard 0. No other shard's view is ever ahead of it. */
  MetadataView view() {
    return view;
  }

  /** Empty until the broker is registered. Callable on any thread. */
  List<DataShard> all() {
    return all;
  }

  /** The services that exist once per node: the coordinators and the admin handlers. */
  Handlers services() {
    return requireNonNull(running, "the broker has not started").services;
  }

  /** The number of data shards that this incarnation uses. The first call fixes the number. */
  int count() {
    if (count == 0) {
      // A follower that runs an earlier release uses one fetch session for all partitions, so they
      // must all be on one shard.
      boolean supported =
          config.cluster().isStandalone() || ClusterFeatures.hasDataShards(view.image());
      count = supported ? available.size() : 1;
      if (count < available.size()) {
        LOG.info(
            "The broker uses 1 data shard instead of {}. Upgrade all nodes, run 'tidemark feature upgrade', and restart it.",
            available.size());
      } else if (count > 1) {
        LOG.info("The broker uses {} data shards", count);
      }
    }
    return count;
  }

  private void forwardMetadata(MetadataDelta delta, MetadataImage image) {
    for (int i = 1; running != null && i < count; i++) {
      running.shards.run(i, shard -> shard.view().publish(delta, image));
    }
  }

  /** Runs {@code action} once every shard has applied the metadata that shard 0 has now. */
  void whenApplied(Runnable action) {
    if (running == null || count == 1) {
      action.run();
    } else {
      running.shards.afterEarlierCalls(action);
    }
  }

  /**
   * Opens the logs of a registered broker in the background. Then registers the handlers and
   * reports to the broker's lifecycle.
   */
  void start(Membership membership, List<LogDirectory> directories, Consumer<Throwable> onFailure) {
    List<Shard> used = available.subList(0, count());
    QuotaWindow window = config.replication(config.cluster().interBrokerListener()).throttling();
    DataShard.Shared shared =
        new DataShard.Shared(
            config,
            membership,
            new NodeStorage(config, used, directories, membership::brokerEpoch),
            new ClientQuotas(
                () -> view.image().clientQuotas(),
                first().clock(),
                config.get(SupportedConfigs.QUOTA_WINDOW_SIZE_SECONDS),
                config.get(SupportedConfigs.QUOTA_WINDOW_NUM)),
            new SharedThrottles(window, config.texts()),
            new LinkQuotas(window),
            dialers.stores(),
            new Overdraft(),
            restored,
            this::services,
            fatalErrorHandler);
    all =
        IntStream.range(0, count)
            .mapToObj(i ->
                new DataShard(
                    shared,
                    new ShardCalls<>(used, i, index -> all.get(index)),
                    i == 0 ? view : new MetadataView(view.image()),
                    dialers.brokers().get(i),
                    dialers.linksOf(i, used.get(i))))
            .toList();
    ShardCalls<DataShard> shards = all.get(0).shards();
    running =
        new Running(shards, shared.storage(), new Handlers(config, all, controls.logLevels()));
    for (int i = 0; i < count; i++) {
      shards.run(i, DataShard::wire);
    }
    connect(membership, running);
    Runnable onOpened = () -> register(membership, shards, onFailure::accept);
    shared.storage().prepare(view, () -> open(shards, onOpened, onFailure), onFailure);
  }

  private void connect(Membership membership, Running node) {
    membership
        .controller()
        .localCalls()
        .onStorageFailure(node.shards.local().storage().logs()::suspectMetadataLogDir);
    membership
        .lifecycle()
        .shardStatus(done ->
            node.shards.<ShardStatus>gather(
                (shard, status) -> status.accept(shard.status()), done, ShardCalls::rethrow));
    if (!config.cluster().isStandalone()) { // otherwise no other replica could be elected
      membership.lifecycle().logDirStates(node.storage::logDirStates);
    }
    node.services.monitor().reportClockSkew(clockSkew::excessiveMs);
    DynamicBrokerConfig dynamic = new DynamicBrokerConfig(config, controls.connectionBounds());
    dynamic.onCleanerConfig(cleaner -> {
      // A shard compacts one log at a time, so further permits would only shrink the buffers.
      node.storage.cleanerPermit().setMaxHolders(Math.min(cleaner.threads(), count));
      for (int i = 0; i < count; i++) {
        node.shards.run(i, shard -> shard.storage().onCleanerConfig(cleaner));
      }
    });
    dynamic.apply(view.image());
    view.addListener(dynamic);
  }

  private void open(ShardCalls<DataShard> shards, Runnable done, Consumer<Throwable> onFailure) {
    Consumer<Throwable> onFirst = failure -> first().execute(() -> onFailure.accept(failure));
    long startMs = first().clock().monotonicMs();
    shards.<Integer>gather(
        (shard, opened) -> shard.storage().open(opened::accept, onFirst),
        counts -> {
          int logs = counts.stream().mapToInt(Integer::intValue).sum();
          LOG.info("Loaded {} logs in {}ms", logs, first().clock().monotonicMs() - startMs);
          done.run();
        },
        onFailure::accept);
  }

  /**
   * Registers the handlers of every shard. Shard 0 goes first, because the other shards hand
   * requests off to its handlers.
   */
  private void register(
      Membership membership, ShardCalls<DataShard> shards, Consumer<RuntimeException> onFailure) {
    shards.local().register();
    services().register(membership);
    HandlerRegistry first = shards.local().registry();
    shards.<Boolean>gather(
        (shard, registered) -> {
          if (shard.registry() != first) {
            shard.registerWithHandoff(first);
          }
          registered.accept(true);
        },
        registered -> membership.lifecycle().onLoaded(),
        onFailure);
  }

  /** Stops the replicas, syncs and closes their logs, and writes the clean shutdown markers. */
  void stop(long brokerEpoch, Runnable whenClosed) {
    Running node = running;
    if (node == null) {
      whenClosed.run();
      return;
    }
    // Let the shards handle the messages in flight between them before their logs close.
    whenApplied(() ->
        node.shards.<Boolean>gather(
            (shard, stopped) -> shard.stop(() -> stopped.accept(true)),
            stopped -> node.storage.markClean(brokerEpoch, whenClosed),
            ShardCalls::rethrow));
  }
}
