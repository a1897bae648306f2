package dev.tidemark.server.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.metadata.MetadataApplyException;
import dev.tidemark.monitor.EventFailures;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeControls;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.BootId;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.JdkLogLevels;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.ShardBackground;
import dev.tidemark.server.Version;
import dev.tidemark.server.call.NodeCallers;
import dev.tidemark.server.dashboard.DevControls;
import dev.tidemark.server.fs.DiskReserve;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.fs.LogDirLock;
import dev.tidemark.server.fs.OpenFiles;
import dev.tidemark.server.fs.UsableLogDirs;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.join.SpareAddress;
import dev.tidemark.server.net.NativeLibraries;
import dev.tidemark.server.net.NettyIo;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.s3.S3Stores;
import dev.tidemark.server.tls.NodeTls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a broker with its log directories, threads and sockets. */
public final class BrokerProcess {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerProcess.class);
  private static final String CONTROL = "control";

  /** The base size of the background pool, whose threads start on demand. */
  private static final int BACKGROUND_THREADS = 4;

  /**
   * Extra background threads per shard, for the journal, rolls, reads that miss the page cache and
   * other work that each shard does separately.
   */
  private static final int THREADS_PER_SHARD = 4;

  /**
   * Extra background threads per shard for each log directory after the first. A hung directory
   * blocks one thread for each kind of work on it.
   */
  private static final int THREADS_PER_EXTRA_LOG_DIR = 10;

  /** Each thread may hold a large group's assignment on the heap while it computes it. */
  private static final int MAX_GROUP_EVENT_THREADS = 4;

  /** Recovery after an unclean shutdown may have to read a lot. */
  private static final long START_TIMEOUT_MS = 3_600_000;

  /** After this timeout the shutdown is unclean, and the next startup recovers the logs. */
  private static final long STOP_TIMEOUT_MS = 30_000;

  private static final long QUERY_TIMEOUT_MS = 10_000;
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(5);

  private final List<LogDirLock> locks = new ArrayList<>();
  private final Embedding embedding;
  private final OpenFiles files;
  private final CountDownLatch fatalFailure = new CountDownLatch(1);
  private final BrokerOutcome startOutcome = new BrokerOutcome();
  private final BackgroundPool pool;
  private final BrokerConfig config;
  private final NodeTls tls;
  private final NodeCallers callers;
  private final List<NettyShard> data = new ArrayList<>();
  private final NettyShard control;
  private final ProcessProbe probe;
  private final NodeMonitoring monitoring;
  private final NodeSasl sasl;
  private final NodeLinks links;
  private final S3Stores stores;
  private final List<DiskReserve> reserves = new CopyOnWriteArrayList<>();
  private @Nullable NodeHttp http;
  private volatile @Nullable Broker broker;
  private boolean controlledShutdownStarted;
  private volatile boolean stoppingShards;
  private @Nullable NodeNetwork network;
  private @Nullable SeparateClusterGuard peerGuard;
  private @Nullable SpareAddress spareAddress;
  private String clusterId = "";

  private BrokerProcess(BrokerConfig config, Embedding embedding) {
    this.config = config;
    this.embedding = embedding;
    this.tls = new NodeTls(config); // first, because it may reject the configs
    this.callers = new NodeCallers(config);
    this.links = new NodeLinks(config);
    this.stores = NodeStores.of(config);
    this.files = new OpenFiles(embedding);
    // The testkit's network and clock hooks support only one data shard.
    int shards =
        embedding.equals(Embedding.NONE)
            ? DataShardCount.of(config, Runtime.getRuntime().availableProcessors())
            : 1;
    this.sasl = new NodeSasl(config, shards);
    int extraLogDirs = config.logDirs().size() - 1;
    this.pool =
        new BackgroundPool(
            BACKGROUND_THREADS
                + shards * (THREADS_PER_SHARD + extraLogDirs * THREADS_PER_EXTRA_LOG_DIR));
    pool.reserve(Math.min(shards, MAX_GROUP_EVENT_THREADS));
    NettyIo io = NettyIo.choose();
    for (int i = 0; i < shards; i++) {
      data.add(newShard("shard-" + i, io));
    }
    this.control = newShard(CONTROL, io);
    this.probe =
        new ProcessProbe(config.cluster().isBroker() ? data : List.of(control), HEALTH_TIMEOUT);
    this.monitoring = new NodeMonitoring(probe, config.cluster().isBroker());
  }

  private NettyShard newShard(String name, NettyIo io) {
    return new NettyShard(name, io, pool, new SecureRandomness(), this::onFailure);
  }

  /**
   * Starts a broker; if {@code formatIfEmpty}, empty log directories are formatted for a new
   * cluster.
   */
  public static BrokerProcess start(Map<String, String> properties, boolean formatIfEmpty)
      throws IOException, InterruptedException {
    return start(properties, formatIfEmpty ? FormatOptions.DEFAULTS : null);
  }

  /**
   * Starts a broker and returns once it serves clients.
   *
   * @param properties the contents of server.properties
   * @param format how to format empty log directories; null to reject them
   * @throws IOException if a file or socket operation fails; the message is one line
   * @throws dev.tidemark.config.InvalidConfigException for the first invalid config
   */
  public static BrokerProcess start(Map<String, String> properties, @Nullable FormatOptions format)
      throws IOException, InterruptedException {
    return start(properties, format, Embedding.NONE);
  }

  /** Starts a broker that is embedded in another program. */
  public static BrokerProcess start(
      Map<String, String> properties, @Nullable FormatOptions format, Embedding embedding)
      throws IOException, InterruptedException {
    return startWithoutClients(properties, format, embedding).admitClients(1);
  }

  /**
   * Starts a broker that is registered, but serves no client until {@link #admitClients}.
   * Connections wait meanwhile.
   */
  public static BrokerProcess startWithoutClients(
      Map<String, String> properties, @Nullable FormatOptions format, Embedding embedding)
      throws IOException, InterruptedException {
    BrokerConfig config =
        BrokerConfig.parse(properties, new HeapBudget(Runtime.getRuntime().maxMemory()));
    config.warnings().forEach(LOG::warn);
    BrokerProcess process = new BrokerProcess(config, embedding);
    return process.runOrStop(() -> process.open(format));
  }

  /**
   * Begins to serve clients once the cluster has so many brokers, and returns this process. Stops
   * it if that fails.
   */
  public BrokerProcess admitClients(int brokers) throws IOException, InterruptedException {
    return runOrStop(() -> serve(requireNonNull(broker, "the broker is not running"), brokers));
  }

  private BrokerProcess runOrStop(Step step) throws IOException, InterruptedException {
    try {
      step.run();
      return this;
    } catch (IOException | InterruptedException | RuntimeException e) {
      try {
        stop();
      } catch (IOException | RuntimeException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  /**
   * Formats a node's empty log directories.
   *
   * @throws IllegalArgumentException if the options conflict with the configs; the message is one
   *     line
   */
  public static FormatResult format(Map<String, String> properties, FormatOptions options)
      throws IOException {
    BrokerConfig config = BrokerConfig.parse(properties);
    config.warnings().forEach(LOG::warn);
    List<Directory> logDirs = createLogDirs(config);
    List<LogDirLock> locks = lock(logDirs);
    try {
      return NodeFormat.run(config, logDirs, options);
    } finally {
      for (LogDirLock lock : locks) {
        lock.close();
      }
    }
  }

  static List<Directory> createLogDirs(BrokerConfig config) throws IOException {
    List<Directory> logDirs = new ArrayList<>();
    for (String dir : config.logDirs()) {
      Directory logDir = new FileDirectory(Path.of(dir));
      logDir.create();
      logDirs.add(logDir);
    }
    return logDirs;
  }

  static List<LogDirLock> lock(List<Directory> logDirs) throws IOException {
    List<LogDirLock> locks = new ArrayList<>();
    try {
      for (Directory logDir : logDirs) {
        locks.add(LogDirLock.acquire(Path.of(logDir.path())));
      }
      return locks;
    } catch (IOException e) {
      for (LogDirLock lock : locks) {
        lock.close();
      }
      throw e;
    }
  }

  private void open(@Nullable FormatOptions format) throws IOException, InterruptedException {
    sasl.open();
    List<Directory> logDirs = UsableLogDirs.open(config.logDirs(), files, locks);
    LOG.info(
        "Tidemark {} starts as node {} with data in {}",
        Version.current(),
        config.nodeId(),
        String.join(", ", config.logDirs()));
    if (format != null && LogDirectories.areUnformatted(logDirs)) {
      FormatResult _ = NodeFormat.run(config, logDirs, format);
    }
    clusterId = LogDirIdentity.read(logDirs.get(0)).map(LogDirIdentity::clusterId).orElse("");
    if (embedding.equals(Embedding.NONE)) {
      NativeLibraries.chooseDirectory(logDirs);
      S3Stores.keepConnections(data.size() * ShardBackground.REMOTE_THREADS);
      for (Directory logDir : logDirs) {
        DiskReserve reserve = new DiskReserve(Path.of(logDir.path()));
        files.addReserve(reserve);
        reserves.add(reserve);
        control.execute(() -> reserve.maintain(control));
      }
    }
    tls.watch(control);
    openHttp();
    NodeNetwork sockets = new NodeNetwork(config, data, control, tls, embedding);
    network = sockets;
    probe.explainWith(sockets::explain);
    List<Shard> dataShards = data.stream().map(embedding::dataShard).toList();
    Shard controlShard = embedding.controlShard(control);
    Broker started =
        new Broker(
            config,
            dataShards,
            controlShard,
            logDirs,
            this::onDiskFailure,
            BootId.withMounts(embedding.bootId(), logDirs.stream().map(Directory::path).toList()),
            new NodeControls(new JdkLogLevels(), sockets.bounds()),
            sasl.authenticating(sockets.dialers(), dataShards, controlShard)
                .withLinks(links.dialers(sockets, sasl, dataShards))
                .withStores(stores));
    sasl.protect(started, dataShards, controlShard);
    sockets.bind(started);
    broker = started;
    List<BrokerIncarnation.Listener> endpoints = new ArrayList<>(sockets.advertised());
    if (http != null && !endpoints.isEmpty()) {
      http.advertised(endpoints.get(0).host()).ifPresent(endpoints::add);
    }
    started.start(endpoints, sockets.advertisedControllers(), startOutcome);
    boolean isBroker = config.cluster().isBroker();
    monitoring.use(new NodeScraper(started, isBroker, List.of(), control, sockets, stores));
    if (embedding.equals(Embedding.NONE)) {
      monitoring.startJmxIfEnabled();
    }
    try {
      startOutcome.await("startup", START_TIMEOUT_MS);
    } catch (IOException e) {
      throw sockets.explain(e);
    }
    if (embedding.equals(Embedding.NONE)) {
      StartupCollection.runOnce();
    }
    if (isBroker) {
      started.replication().reportDisks(() -> reserves.stream().map(DiskReserve::trend).toList());
    }
    if (embedding.equals(Embedding.NONE)) {
      peerGuard = new SeparateClusterGuard(config, started);
      peerGuard.start(logDirs.get(0));
      spareAddress = new SpareAddress(config, started, control, logDirs);
      spareAddress.start();
    }
  }

  private void serve(Broker started, int brokers) throws IOException, InterruptedException {
    ClientGate gate = new ClientGate(config, started);
    gate.awaitFounders();
    gate.awaitBrokers(brokers);
    NodeNetwork sockets = network();
    boolean isBroker = config.cluster().isBroker();
    sockets.acceptClients(started.shardCount());
    monitoring.use(
        new NodeScraper(
            started, isBroker, data.subList(0, started.shardCount()), control, sockets, stores));
    if (http != null) {
      http.onServing(started);
    }
    CatchUpCheck catchUp = new CatchUpCheck(config.nodeId());
    probe.checkSyncWith(
        control,
        () ->
            catchUp.check(
                started.committedMetadata(), started.isMetadataCurrent(), started.voters()));
    probe.onServing(
        () ->
            Optional.ofNullable(
                isBroker
                    ? started.metrics(0).notServingReason()
                    : started.controllerMetrics().notReadyReason()),
        () -> Optional.ofNullable(isBroker ? started.metrics(0).noLeaseReason() : null));
    links.start(started, sockets, callers, control);
    monitoring.refreshJmx();
  }

  /**
   * Opens the HTTP listener before the broker starts, so that health checks work during recovery.
   */
  private void openHttp() throws IOException, InterruptedException {
    if (config.servesHttp()) {
      http =
          new NodeHttp(
              config,
              callers,
              sasl.http(),
              newShard("http", control.io()),
              data.get(0),
              control,
              probe,
              monitoring);
      http.bind(tls.ofHttp());
    }
  }

  /** Describes the node in one line: its id, cluster, listeners and log directories. */
  public String description() {
    return "node %d of cluster %s, listening at %s, data in %s"
        .formatted(
            config.nodeId(),
            clusterId,
            network().description()
                + (httpPort() == 0 ? "" : ", HTTP port " + httpPort())
                + (schemasPort() == 0 ? "" : ", schema registry port " + schemasPort()),
            String.join(", ", config.logDirs()));
  }

  /** The port of the first listener. */
  public int port() {
    return network().port();
  }

  private NodeNetwork network() {
    return requireNonNull(network, "the process has not started");
  }

  /** The callers for requests to this node and to others, with this node's credentials. */
  public NodeCallers callers() {
    return callers;
  }

  /** The port of the HTTP listener; 0 without one. */
  public int httpPort() {
    NodeHttp open = http;
    return open == null ? 0 : open.port();
  }

  /** The port of the schema registry; 0 if it is off. */
  public int schemasPort() {
    NodeHttp open = http;
    return open == null ? 0 : open.schemasPort();
  }

  /** The routes of the HTTP listener, for tests that must cover them all. */
  public List<Route> httpRoutes() {
    return requireNonNull(http, "there is no HTTP listener").routes();
  }

  /** Adds the buttons of a development cluster to this broker's dashboard. */
  public void enable(DevControls controls) {
    requireNonNull(http, "there is no HTTP listener").enable(controls);
  }

  /** Blocks until the broker fails fatally, which normally never happens. */
  public void awaitFatalFailure() throws InterruptedException {
    fatalFailure.await();
  }

  private void onDiskFailure(String reason) {
    if (startOutcome.isPending()) {
      startOutcome.fail(new IOException(reason));
    }
    LOG.error("Shutting down the broker: {}", reason);
    probe.onFatalFailure(reason);
    fatalFailure.countDown();
  }

  private void onFailure(String shard, Throwable failure) {
    if (stoppingShards && failure instanceof RejectedExecutionException) {
      return; // a message to a shard that has already stopped
    }
    boolean starting = startOutcome.isPending();
    if (starting) { // the failed event may be a startup step, without which startup never completes
      startOutcome.fail(new IOException("startup failed: " + failure, failure));
    }
    if (starting || isFatal(shard, failure)) {
      LOG.error(
          "Shutting down the broker: an event on {} failed: {}",
          shard,
          failure.toString(),
          failure);
      probe.onFatalFailure("an event on " + shard + " failed: " + failure);
      fatalFailure.countDown();
      return;
    }
    if (failure instanceof ContainedException) {
      LOG.error("An internal error on {}: {}.", shard, failure.getMessage(), failure.getCause());
    } else {
      LOG.error(
          "An internal error on {} may have stopped some of this node's work. Restart it.",
          shard,
          failure);
      probe.onInternalError(
          "an internal error (%s) may have stopped some work; restart this node"
              .formatted(EventFailures.describe(failure)));
    }
    Broker running = broker;
    for (int i = 0; running != null && i < data.size(); i++) {
      if (data.get(i).isCurrent()) {
        running.onEventFailed(i, failure);
      }
    }
  }

  /**
   * Whether a failure leaves the process in an unknown state. That is so if it is out of memory, if
   * a class failed to load, or if its state may differ from the metadata log, as after a failure on
   * the control shard or while applying metadata. After any other failure, the unaffected
   * components still serve correctly.
   */
  static boolean isFatal(String shard, Throwable failure) {
    if (failure instanceof ContainedException) {
      return false;
    }
    return (failure instanceof Error && !(failure instanceof StackOverflowError))
        || failure instanceof MetadataApplyException
        || shard.equals(CONTROL);
  }

  /**
   * Shuts down cleanly: acknowledged records are on disk, and the next startup needs no recovery.
   * If a step fails, threads, ports and locks are still released before the failure is thrown.
   */
  public void stop() throws IOException, InterruptedException {
    List<Step> steps = stopsOfPeerCalls();
    steps.add(this::controlledShutdown);
    if (http != null) {
      steps.add(http::closeClients);
    }
    NodeNetwork sockets = network;
    if (sockets != null) {
      steps.add(sockets::closeClients);
    }
    steps.add(this::stopBroker);
    if (sockets != null) {
      steps.add(sockets::close);
    }
    steps.add(sasl::close);
    steps.add(pool::stop); // stop the pool while the shards can still run its completions
    addShardStops(steps);
    NodeHttp open = http;
    if (open != null) {
      steps.add(open::close);
    }
    steps.add(callers::close);
    steps.add(stores::close);
    steps.add(tls::close);
    steps.add(files::closeVolumes);
    Collections.reverse(locks);
    locks.forEach(lock -> steps.add(lock::close));
    runAll(steps.iterator());
  }

  /**
   * The first part of {@link #stop}: moves leaderships to other brokers while the listeners are
   * still open. The node's controller keeps running.
   */
  public void controlledShutdown() throws IOException, InterruptedException {
    probe.onStopping();
    Broker running = broker;
    if (running != null && !controlledShutdownStarted) {
      controlledShutdownStarted = true;
      BrokerOutcome.await("controlled shutdown", STOP_TIMEOUT_MS, running::controlledShutdown);
    }
  }

  /** The first steps of any stop: they end the threads that call other nodes. */
  private List<Step> stopsOfPeerCalls() {
    List<Step> steps = new ArrayList<>();
    steps.add(links::close);
    if (peerGuard != null) {
      steps.add(peerGuard::close);
    }
    if (spareAddress != null) {
      steps.add(spareAddress::close);
    }
    return steps;
  }

  private void addShardStops(List<Step> steps) {
    steps.add(monitoring::stopJmx);
    steps.add(() -> stoppingShards = true);
    steps.add(control::stop);
    data.forEach(shard -> steps.add(shard::stop));
  }

  private void stopBroker() throws IOException, InterruptedException {
    Broker running = broker;
    if (running != null) {
      broker = null;
      BrokerOutcome.await("shutdown", STOP_TIMEOUT_MS, running::stop);
    }
  }

  /** The first part of {@link #kill}: stops running events, but leaves the sockets open. */
  public void crash() {
    probe.onStopping();
    data.forEach(NettyShard::crash);
    control.crash();
    pool.crash();
    broker = null;
  }

  /**
   * Simulates a kill of the process: no peer is notified, nothing more is written, and no log
   * directory is marked clean, but completed writes remain. Returns once threads, files, ports and
   * locks are released, so that a new broker can use the directories.
   */
  public void kill() throws IOException, InterruptedException {
    crash();
    List<Step> steps = stopsOfPeerCalls();
    NodeNetwork sockets = network;
    if (sockets != null) {
      steps.add(sockets::closeClients);
      steps.add(sockets::close);
    }
    addShardStops(steps);
    steps.add(sasl::close);
    steps.add(pool::stop);
    NodeHttp open = http;
    if (open != null) {
      steps.add(open::close);
    }
    steps.add(callers::close);
    steps.add(stores::close);
    steps.add(tls::close);
    steps.add(files::close);
    locks.forEach(lock -> steps.add(lock::close));
    runAll(steps.iterator());
  }

  /**
   * Runs a query against the broker's state, as one event on its first data shard.
   *
   * @throws IOException if the broker does not respond in time
   */
  public <T> T query(Function<NodeInsight, T> reader) throws IOException, InterruptedException {
    Broker running = requireNonNull(broker, "the broker is not running");
    CompletableFuture<T> result = new CompletableFuture<>();
    data.get(0)
        .execute(() -> {
          try {
            result.complete(reader.apply(running.insight()));
          } catch (RuntimeException e) {
            result.completeExceptionally(e);
          }
        });
    try {
      return result.get(QUERY_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException("the broker did not respond within " + QUERY_TIMEOUT_MS + " ms", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the query of the broker's state failed", e.getCause());
    }
  }

  /** Runs all steps even if some throw, then throws the first failure. */
  private static void runAll(Iterator<Step> steps) throws IOException, InterruptedException {
    if (!steps.hasNext()) {
      return;
    }
    try {
      steps.next().run();
    } catch (IOException | InterruptedException | RuntimeException e) {
      try {
        runAll(steps);
      } catch (IOException | InterruptedException | RuntimeException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
    runAll(steps);
  }

  @FunctionalInterface
  private interface Step {
    void run() throws IOException, InterruptedException;
  }
}
