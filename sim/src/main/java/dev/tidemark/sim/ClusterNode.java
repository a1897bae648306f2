package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.config.HostPort;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.ObjectStores;
import dev.tidemark.env.Reply;
import dev.tidemark.link.LinkDialers;
import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeControls;
import dev.tidemark.node.NodeDialers;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.records.RecordAccess;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs the production {@link Broker} as the process of a simulated machine. */
public final class ClusterNode {
  /** The port of the listener for clients and other brokers. */
  public static final int PORT = 9092;

  /** The port of the controller listener. */
  public static final int CONTROLLER_PORT = 9093;

  private static final long NS_PER_MS = 1_000_000;
  private static final long RESTART_NS = 1_000_000_000;

  /** The cluster id. */
  public static final String CLUSTER = "cluster";

  private static final String UNSET = "(unset)";

  /** Configs that give a node the default session timeout and heartbeat interval. */
  static final Map<String, String> SHIPPED_TIMEOUTS =
      Map.of("broker.session.timeout.ms", UNSET, "broker.heartbeat.interval.ms", UNSET);

  private final int id;
  private final ClusterName cluster;
  private final Map<String, List<HostPort>> linkFiles = new TreeMap<>();
  private final String roles;
  private final SimNode machine;
  private final VirtualNetwork network;
  private final InitialVoters voters;
  private final Map<String, String> properties = new TreeMap<>();
  private final Set<String> damaged = new HashSet<>();
  private final List<String> failures = new ArrayList<>();
  private @Nullable String lastFatalError;
  private List<String> onlineLogDirs;
  private String advertisedHost;
  private NodeObserver observer = NodeObserver.NONE;
  private Predicate<String> isHandledByOperator = reason -> false;
  private Runnable afterEvents = () -> {};
  private @Nullable Broker broker;
  private @Nullable NodeInsight insight;
  private @Nullable Shards shards;
  private IntSupplier shardCounts = () -> 1;
  private HeapBudget heap = HeapBudget.UNLIMITED;
  private @Nullable Runbook supervisor;
  private int powerLosses;
  private ObjectStores stores = ObjectStores.NONE;
  private int fatalErrors;
  private int incarnation;
  private boolean ready;
  private boolean shuttingDown;
  private boolean stopped;
  private boolean running;

  private record Shards(List<SimShard> data, SimShard control) {}

  /**
   * Creates the node and formats its disk.
   *
   * @param roles the value of {@code process.roles}
   * @param controllers the ids of the initial voters; empty for a standalone node
   */
  ClusterNode(
      int id,
      ClusterName cluster,
      SimNode machine,
      VirtualNetwork network,
      String roles,
      List<Integer> controllers,
      InitialVoters voters,
      Map<String, String> overrides)
      throws IOException {
    this.id = id;
    this.cluster = cluster;
    this.roles = roles;
    this.machine = machine;
    this.network = network;
    String host = machine.host();
    this.advertisedHost = host;
    List<String> listeners = new ArrayList<>();
    if (roles.contains("broker")) {
      listeners.add("PLAINTEXT://" + host + ":" + PORT);
    }
    if (roles.contains("controller") && !controllers.isEmpty()) {
      listeners.add("CONTROLLER://" + host + ":" + CONTROLLER_PORT);
    }
    properties.put("process.roles", roles);
    properties.put("node.id", String.valueOf(id));
    properties.put("log.dirs", "data");
    properties.put("listeners", String.join(",", listeners));
    if (!controllers.isEmpty()) {
      properties.put("controller.listener.names", "CONTROLLER");
      properties.put(
          "controller.quorum.bootstrap.servers",
          String.join(
              ",",
              controllers.stream()
                  .map(one -> cluster.hostOf(one) + ":" + CONTROLLER_PORT)
                  .toList()));
    }
    // The scenario files depend on these values, which differ from the defaults.
    properties.put("broker.session.timeout.ms", "9000");
    properties.put("broker.heartbeat.interval.ms", "2000");
    properties.putAll(overrides);
    properties.values().removeIf(UNSET::equals);
    onlineLogDirs = List.of(requireNonNull(properties.get("log.dirs")).split(",", -1));
    this.voters = roles.contains("controller") ? voters : new InitialVoters.Unknown();
    format();
  }

  /** A node with this one's id and configs on another machine, whose disk is newly formatted. */
  ClusterNode twinOn(SimNode other) throws IOException {
    Map<String, String> configs = new TreeMap<>(properties);
    configs.computeIfPresent("listeners", (key, own) -> own.replace(host(), other.host()));
    return new ClusterNode(
        id, cluster, other, network, roles, List.of(id), new InitialVoters.Unknown(), configs);
  }

  /** Makes later starts advertise another machine's name, as an unchanged copy of it does. */
  void advertise(String host) {
    advertisedHost = host;
  }

  /** Makes later starts run without the broker, whose registration would reveal a copy first. */
  void startOnlyController() {
    properties.put("process.roles", "controller");
    properties.put("listeners", "CONTROLLER://" + host() + ":" + CONTROLLER_PORT);
  }

  private String controllerProtocol() {
    return properties.getOrDefault("listener.security.protocol.map", "").contains("CONTROLLER:SSL")
        ? "SSL"
        : "PLAINTEXT";
  }

  private void format() throws IOException {
    LogDirectories.format(
        logDirectories(),
        cluster.clusterId(),
        id,
        voters,
        new SeededRandomness(id).fork(powerLosses == 0 ? host() : host() + " disk " + powerLosses),
        machine.clock());
  }

  /** Restores the disk from the last backup, without a reboot. Call while the node is down. */
  public void restoreBackup() {
    observer.beforeDiskLoss(this);
    machine.disk().restore();
  }

  /**
   * Replaces and formats the disk. A voter keeps its directory id; any other node gets a new one.
   * Call while the node is down.
   */
  public void replaceDisk() {
    observer.beforeDiskLoss(this);
    machine.disk().replace();
    powerLosses++;
    try {
      format();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Notifies the observer that files in a partition directory are about to be damaged. */
  public void notifyDamage(String dirName) {
    damaged.add(dirName);
    observer.beforeDamage(this, dirName);
  }

  public void notifyRot(String dirName, long offset) {
    observer.beforeRot(this, dirName, offset);
  }

  /** Removes a partition's directory, if it exists. Call while the node is down. */
  public void removeReplica(String dirName) {
    try {
      Directory logDir = logDirOf(dirName);
      if (logDir.exists(dirName)) {
        notifyDamage(dirName);
        logDir.delete(dirName);
        logDir.sync();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether a fault has ever damaged this partition directory. */
  public boolean wasDamaged(String dirName) {
    return damaged.contains(dirName);
  }

  public int id() {
    return id;
  }

  public boolean isBroker() {
    return roles.contains("broker");
  }

  public boolean isVoter() {
    return roles.contains("controller");
  }

  /** How often the machine has lost power or its disk. */
  public int powerLosses() {
    return powerLosses;
  }

  public String host() {
    return machine.host();
  }

  /** The first log directory, which holds the metadata log. */
  public Directory metadataLogDir() {
    return machine.disk().root().directory("data");
  }

  /** The log directory that holds a partition's directory; the first one if none does. */
  public Directory logDirOf(String partition) {
    for (Directory logDir : logDirectories()) {
      try {
        if (onlineLogDirs.size() == 1 || logDir.exists(partition)) {
          return logDir;
        }
      } catch (IOException e) {
        return logDir; // a directory fails only if it holds the partition
      }
    }
    return metadataLogDir();
  }

  /** A partition's directory, which may not exist. */
  public Directory directoryOf(String partition) {
    return logDirOf(partition).directory(partition);
  }

  public List<Directory> logDirectories() {
    return onlineLogDirs.stream().<Directory>map(machine.disk().root()::directory).toList();
  }

  /**
   * Sets {@code log.dirs} for the next start. The directories in {@code failed} are unreadable at
   * that start.
   */
  void setLogDirs(List<String> names, List<String> failed) {
    properties.put("log.dirs", String.join(",", names));
    onlineLogDirs = names.stream().filter(name -> !failed.contains(name)).toList();
  }

  /** Starts the process, which becomes ready some virtual time later. */
  public void start() {
    incarnation++;
    ready = false;
    shuttingDown = false;
    stopped = false;
    running = true;
    List<SimShard> data =
        IntStream.range(0, isBroker() ? shardCounts.getAsInt() : 1)
            .mapToObj(i -> machine.newShard("shard-" + i))
            .toList();
    data.forEach(SimShard::forbidSyncs);
    SimShard control = machine.newShard("control");
    BrokerConfig config = BrokerConfig.parse(properties, heap);
    Broker started =
        new Broker(
            config,
            List.copyOf(data),
            control,
            logDirectories(),
            this::onFatalError,
            "boot " + powerLosses,
            NodeControls.none(),
            new NodeDialers(
                    data.stream().<Dialer>map(VirtualDialer::new).toList(),
                    new VirtualDialer(control))
                .withLinks(data.stream().map(this::linkDialers).toList())
                .withStores(stores));
    broker = started;
    attachObserver(started.insight(), data, control);
    if (config.cluster().isBroker()) {
      network.bind(data.get(0), PORT);
    }
    boolean hasControllerListener =
        config.cluster().isController() && !config.cluster().isStandalone();
    if (hasControllerListener) {
      network.bind(control, CONTROLLER_PORT);
      started.whenControllerServes(() ->
          network.listen(
              control,
              CONTROLLER_PORT,
              "CONTROLLER",
              controllerProtocol(),
              started.controllerAcceptor()));
    }
    started.start(
        config.cluster().isBroker() ? List.of(address("PLAINTEXT", PORT)) : List.of(),
        hasControllerListener ? List.of(address("CONTROLLER", CONTROLLER_PORT)) : List.of(),
        Reply.of(
            node -> {
              int first = new ShardPlacement(started.shardCount()).firstWithConnections();
              network.listen(
                  data.subList(first, started.shardCount()),
                  PORT,
                  "PLAINTEXT",
                  i -> started.acceptor(first + i));
              ready = true;
            },
            cause -> onFatalError(String.valueOf(cause))));
  }

  /** The bootstrap servers in each link's file on this node, by link. */
  public Map<String, List<HostPort>> linkFiles() {
    return linkFiles;
  }

  private LinkDialers linkDialers(SimShard shard) {
    Dialer dialer = new VirtualDialer(shard);
    return (link, reply) ->
        shard.execute(() -> {
          List<HostPort> addresses = linkFiles.get(link);
          if (addresses == null) {
            reply.fail(new IOException("There is no file " + link + ".properties."));
          } else {
            reply.succeed(new LinkDialers.Access(addresses, dialer));
          }
        });
  }

  private void attachObserver(NodeInsight nodeInsight, List<SimShard> data, SimShard control) {
    insight = nodeInsight;
    shards = new Shards(data, control);
    machine.holdsLeaseWhile(nodeInsight::mayServe);
    Runnable afterData =
        () -> {
          observer.afterData(this);
          afterEvents.run();
        };
    data.forEach(shard -> shard.afterEach(afterData));
    control.afterEach(() -> {
      observer.afterControl(this);
      afterEvents.run();
    });
  }

  /** Stalls or resumes the control shard, while the data shards keep running. */
  public void stallMetadata(boolean stalls) {
    requireNonNull(shards).control.stall(stalls);
  }

  /** Delays metadata updates from the control shard to the partitions by {@code ms}. */
  public void delayMetadata(long ms) {
    Shards both = requireNonNull(shards);
    both.data.get(0).delayFrom(both.control, ms * NS_PER_MS);
  }

  /** Runs {@code event} on shard 0, unless the process has ended by then. */
  public void onDataShard(Runnable event) {
    dataShards().get(0).execute(event);
  }

  /** The data shards of the current or last process. */
  public List<SimShard> dataShards() {
    return requireNonNull(shards).data;
  }

  /** Makes each later start take its number of data shards from {@code counts}. */
  public void drawShards(IntSupplier counts) {
    shardCounts = counts;
  }

  /** The value of a config in the node's {@code server.properties}, or its default. */
  public <T> T config(ConfigDefinition<T> definition) {
    String text = properties.get(definition.name());
    return text == null ? requireNonNull(definition.defaultValue()) : definition.parse(text);
  }

  /** Whether the node is configured to serve only under its lease. */
  public boolean hasStrictLease() {
    return config(SupportedConfigs.TIDEMARK_LEADER_LEASE).equals("strict");
  }

  public boolean hasSmallHeap() {
    return !heap.equals(HeapBudget.UNLIMITED);
  }

  /** Sets the heap budget for later starts. */
  void limitHeap(HeapBudget budget) {
    heap = budget;
  }

  /** The operations that the HTTP API calls on the data shard of a ready broker. */
  public RecordAccess records() {
    return requireNonNull(broker).records();
  }

  /** After a fatal error that {@code operator} accepts, the node stays down, and has not failed. */
  public void reportFatalErrorsTo(Predicate<String> operator) {
    isHandledByOperator = operator;
  }

  /** Handles a fatal error. If the node is supervised, its process is killed and restarted. */
  private void onFatalError(String reason) {
    if (isHandledByOperator.test(reason)) {
      kill();
      return;
    }
    Runbook runbook = supervisor;
    if (runbook == null) {
      failures.add(reason);
      return;
    }

    fatalErrors += machine.hasThrown() ? 0 : 1;
    lastFatalError = reason;
    kill();
    int endedIncarnation = incarnation;
    var _ =
        network
            .scheduler()
            .after(
                RESTART_NS,
                machine.host(),
                "restart",
                () -> {
                  if (incarnation == endedIncarnation) {
                    runbook.startAfterExit(this);
                  }
                });
  }

  /**
   * Makes the process restart after each fatal error. A pending restart is dropped if the node is
   * killed or started before it is due.
   */
  public void supervise(Runbook runbook) {
    supervisor = runbook;
  }

  public boolean leadsQuorum() {
    return running
        && requireNonNull(broker)
            .quorumMetrics()
            .filter(one -> one.state().equals("leader"))
            .isPresent();
  }

  /** The last fatal error, if the node is supervised and not ready. */
  public Optional<String> downReason() {
    return Optional.ofNullable(ready ? null : lastFatalError)
        .map(reason -> "node %d had a fatal error: %s".formatted(id, reason));
  }

  /** The number of fatal errors, excluding those after an injected exception. */
  public int fatalErrorCount() {
    return fatalErrors;
  }

  @Nullable String lastFatalError() {
    return lastFatalError;
  }

  private BrokerIncarnation.Listener address(String name, int port) {
    return new BrokerIncarnation.Listener(name, advertisedHost, port, (short) 0);
  }

  /** Kills the process, like kill -9. */
  public void kill() {
    onProcessEnded(false);
    machine.kill();
  }

  /** Cuts the machine's power until the next start. */
  public void powerLoss() {
    onProcessEnded(true);
    powerLosses++;
    machine.powerLoss();
    observer.afterPowerLoss(this);
  }

  private void onProcessEnded(boolean losesPower) {
    incarnation++;
    if (running) {
      // After a fatal error, this runs within an event of the process.
      machine.unobserved(() -> observer.beforeProcessEnd(this, losesPower));
    }
    running = false;
    ready = false;
    insight = null;
  }

  /** Starts a controlled shutdown. */
  public void stop() {
    Broker stopping = broker;
    if (stopping == null) {
      throw new IllegalStateException("the node was not started");
    }
    shuttingDown = true;
    stopping.controlledShutdown(
        Reply.of(
            node -> stopping.stop(new Stopped()), cause -> failures.add(String.valueOf(cause))));
  }

  /** Records the end of the shutdown. */
  private final class Stopped implements Reply<Broker> {
    @Override
    public void succeed(Broker node) {
      machine.unobserved(() -> observer.afterStop(ClusterNode.this));
      stopped = true;
      running = false;
      ready = false;
      insight = null;
      machine.exited();
    }

    @Override
    public void fail(Throwable cause) {
      failures.add(String.valueOf(cause));
    }
  }

  /** Whether the node has started and serves clients. */
  public boolean isReady() {
    return ready;
  }

  /** Whether a controlled shutdown has begun since the last start. */
  public boolean isShuttingDown() {
    return shuttingDown;
  }

  /** Whether the process is running. */
  public boolean isRunning() {
    return running;
  }

  /** Whether the last shutdown has completed. */
  public boolean isStopped() {
    return stopped;
  }

  /** The state of the running process; null if there is none. */
  public @Nullable NodeInsight insight() {
    return insight;
  }

  public void setObserver(NodeObserver newObserver) {
    observer = newObserver;
  }

  /** Runs {@code action} after each event of the process, replacing any earlier action. */
  public void afterEvents(Runnable action) {
    afterEvents = action;
  }

  /** The failures of an unsupervised process or of a shutdown. */
  public List<String> failures() {
    return failures;
  }

  public SimNode machine() {
    return machine;
  }

  /** Applies from the next start on. */
  void setStores(ObjectStores buckets) {
    stores = buckets;
  }
}
