package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.maintenance.Checkpoints;
import dev.tidemark.maintenance.CleanShutdown;
import dev.tidemark.maintenance.LogCleaner;
import dev.tidemark.maintenance.Maintenance;
import dev.tidemark.maintenance.OverdueRemovals;
import dev.tidemark.maintenance.StrayCleanup;
import dev.tidemark.maintenance.SyncedTopics;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ReplicaReport;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.partition.hosting.IsolatedLeaders;
import dev.tidemark.partition.hosting.ReplicaReporter;
import dev.tidemark.repair.compare.ReplicaComparer;
import dev.tidemark.repair.scrub.ClosedLogRepairs;
import dev.tidemark.repair.scrub.PeerChecks;
import dev.tidemark.repair.scrub.ReplicaPeers;
import dev.tidemark.repair.scrub.Scrubber;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replication.Replication;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Wires the logs of one data shard and their periodic work. Owned by that shard. */
final class ShardStorage {
  private final NodeStorage node;
  private final BrokerConfig config;
  private final int index;
  private final Shard shard;
  private final MetadataView view;
  private final Partitions partitions;
  private final TopicConfigs topicConfigs;
  private final LedPartitionCalls calls;
  private final Owner owner;
  private final HostedLogs logs;
  private final Checkpoints checkpoints;
  private final Maintenance maintenance;
  private final OverdueRemovals overdue;
  private final LogCleaner cleaner;
  private final Scrubber scrubber;
  private final ReplicaComparer comparer;
  private final StrayCleanup strays;
  private @Nullable ReplicaReporter reporter;
  private @Nullable Runnable whenViewCaughtUp;
  private boolean stopped;
  private volatile List<LogDirectory> closedCleanly = List.of();

  /** Callbacks to the rest of the shard; called on that shard. */
  interface Owner {
    /** Called when a partition has gone offline. */
    void wentOffline(LogId id);

    /** Called when the node must be stopped; {@code reason} is one line. */
    void onFatalError(String reason);

    /**
     * Called when the controller is waiting for {@link #replicaReports}. The owner should send a
     * heartbeat in a later event.
     */
    void onReportsNeeded();
  }

  /**
   * Creates the storage, and adds a listener to {@code view} that applies leader and follower
   * roles.
   *
   * @param partitions this shard's partitions; their share gives the shard index
   * @param dialer connects to other brokers from this shard
   */
  ShardStorage(
      NodeStorage node,
      MetadataView view,
      Partitions partitions,
      TopicConfigs topicConfigs,
      Replication replication,
      ReplicaComparer comparer,
      LedPartitionCalls calls,
      Dialer dialer,
      Owner owner) {
    this.node = node;
    this.config = node.config();
    this.index = partitions.share().index();
    this.shard = node.shard(index);
    this.view = view;
    this.partitions = partitions;
    this.topicConfigs = topicConfigs;
    this.calls = calls;
    this.comparer = comparer;
    this.owner = owner;
    shard.requireCurrent();
    int nodeId = config.nodeId();
    this.logs =
        new HostedLogs(
            nodeId,
            shard,
            node.shard(0),
            node.directories(),
            partitions,
            topicConfigs,
            view,
            calls,
            replication,
            config.get(SupportedConfigs.TIDEMARK_JOURNAL_BYTES),
            new DiskOwner());
    this.checkpoints = new Checkpoints(partitions, logs);
    this.overdue = new OverdueRemovals(shard.clock(), partitions);
    this.maintenance =
        new Maintenance(
            shard.inApplicationTime(),
            partitions,
            checkpoints,
            config.logRetentionCheckIntervalMs(),
            replication,
            overdue);
    Supplier<PeerChecks> peers =
        () -> new PeerChecks(nodeId, shard, view, dialer, config.cluster().interBrokerListener());
    this.scrubber =
        new Scrubber(
            shard,
            partitions,
            logs,
            peers.get(),
            new ReplicaPeers(nodeId, view, topicConfigs),
            comparer.reads(),
            node.repairMemory(),
            config);
    this.cleaner =
        new LogCleaner(
            shard,
            partitions,
            view,
            logs,
            node.cleanerPermit(),
            overdue,
            scrubber::suspect,
            LogCleanerConfig.of(config));
    this.strays =
        new StrayCleanup(nodeId, shard, view, dialer, config.cluster().interBrokerListener());
    logs.setPatcher(new ClosedLogRepairs(shard, peers, node.repairMemory()));
    view.addListener(logs);
    view.addListener((delta, image) -> openIfCaughtUp());
    node.register(index, this);
  }

  /** This shard's logs. Other shards may call only {@link HostedLogs#isOffline} on the result. */
  HostedLogs logs() {
    return logs;
  }

  ReplicaComparer comparer() {
    return comparer;
  }

  Scrubber scrubber() {
    return scrubber;
  }

  OverdueRemovals overdue() {
    return overdue;
  }

  void onCleanerConfig(LogCleanerConfig changed) {
    cleaner.onConfigChanged(changed);
  }

  /** This shard's part of a heartbeat; empty until the logs are open. */
  List<ReplicaReport> replicaReports() {
    return reporter == null ? List.of() : reporter.reports();
  }

  /** How many times periodic work has visited a partition. */
  long maintenanceVisits() {
    return maintenance.visits() + cleaner.visits();
  }

  /**
   * Opens this shard's logs in the background and starts their periodic work. Call after {@link
   * NodeStorage#prepare}. Neither callback runs after {@link #stop}.
   *
   * @param done gets the number of logs
   * @param onFailure also gets any exception from {@code done}
   */
  void open(IntConsumer done, Consumer<Throwable> onFailure) {
    shard.requireCurrent();
    IntConsumer onOpened =
        count ->
            Failures.tryRun(
                () -> {
                  startPeriodicWork();
                  done.accept(count);
                },
                onFailure::accept);
    whenViewCaughtUp =
        () -> {
          if (!stopped) {
            logs.openAll(node.prepared().image(), onOpened);
          }
        };
    if (index == 0) {
      node.prepared().deleted().forEach(one -> logs.deleteLater(one.logDir(), one.name()));
    }
    openIfCaughtUp();
  }

  /**
   * Opens the logs once this shard's view has reached the image that the log directories were
   * checked against. With an older view, the partitions of newer topics would look deleted.
   */
  private void openIfCaughtUp() {
    Runnable opening = whenViewCaughtUp;
    if (opening != null && view.image().offset() >= node.prepared().image().offset()) {
      whenViewCaughtUp = null;
      shard.execute(opening);
    }
  }

  private void startPeriodicWork() {
    maintenance.start(node.config().firstRetentionCheckMs());
    maintenance.limitProducers(config.heap());
    cleaner.start();
    scrubber.start();
    if (config.cluster().isStandalone()) {
      return; // no other replica could be elected
    }
    comparer.start();
    if (index == 0) {
      strays.start(logs.onlineLogDirs());
    }
    SyncedTopics synced =
        new SyncedTopics(
            shard.timers(), logs, partitions, view, topics -> node.onSyncedTopics(index, topics));
    view.addListener(synced);
    synced.refresh();
    reporter = new ReplicaReporter(logs, partitions, view.image(), owner::onReportsNeeded);
    view.addListener(reporter);
    long timeoutMs = config.get(SupportedConfigs.TIDEMARK_LEADER_ISOLATION_TIMEOUT_MS);
    new IsolatedLeaders(shard, partitions, view, topicConfigs, calls, timeoutMs).schedule();
  }

  /**
   * Stops the replicas, syncs and closes their logs, and writes this shard's last checkpoint. Shard
   * 0 must keep running events until every shard is done.
   *
   * @param beforeRolesEnd runs after metadata updates have stopped, and before the replicas stop
   * @param done runs on this shard, even if a log could not be closed
   */
  void stop(Runnable beforeRolesEnd, Runnable done) {
    shard.requireCurrent();
    boolean wasOpen = logs.isOpen();
    stopped = true;
    maintenance.stop();
    cleaner.stop();
    scrubber.stop();
    comparer.stop();
    strays.stop();
    List<PartitionLog> unclean = logs.stop();
    beforeRolesEnd.run();
    List<PartitionLog> open = new ArrayList<>();
    partitions.forEach(PartitionReplica::stop);
    partitions.forEachReplica( // also those that an exception has left without a role
        replica -> {
          replica.log().rolls().finishRoll();
          open.add(replica.log());
        });
    CleanShutdown shutdown =
        new CleanShutdown(
            shard,
            partitions,
            logs,
            checkpoints,
            clean -> {
              closedCleanly = clean;
              done.run();
            });
    // Another thread closes the logs, so every pending sync must complete on this shard first.
    logs.afterSyncs(() -> {
      if (wasOpen) {
        shutdown.close(open, unclean);
      } else { // some logs are not recovered yet, so the old checkpoint must stay
        new LogCloser(shard, List.of(), failure -> done.run()).close(List.of(), open);
      }
    });
  }

  /** Callable from any thread. */
  boolean hasClosedCleanly(LogDirectory logDir) {
    return closedCleanly.contains(logDir);
  }

  private final class DiskOwner implements HostedLogs.Owner {
    @Override
    public void wentOffline(LogId id) {
      owner.wentOffline(id);
    }

    @Override
    public void onLogDirFailed(LogDirectory logDir, String reason) {
      node.onDirectoryFailed(index, logDir, reason);
    }

    @Override
    public void onFatalError(String reason) {
      owner.onFatalError(reason);
    }
  }
}
