package dev.tidemark.server;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.controller.BrokerIncarnation;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.metadata.MetadataNotApplied;
import dev.tidemark.monitor.EventFailures;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeControls;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.server.dashboard.DevControls;
import dev.tidemark.server.http.Route;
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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A broker with all it needs from the machine: folders, threads, sockets. */
public final class BrokerProcess {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerProcess.class);
  private static final String CONTROL = "control";

  /** They start when there is work. */
  private static final int BACKGROUND_THREADS = 4;

  /** For reads outside the page cache, and for work of which each shard has its own. */
  private static final int THREADS_OF_A_SHARD = 2;

  /** A further folder that hangs keeps one thread for each kind of work on it, and no more. */
  private static final int THREADS_OF_A_FURTHER_FOLDER = 8;

  /** Recovery after a kill may have to read a lot. */
  private static final long START_TIMEOUT_MS = 3_600_000;

  /** After it the process ends as at a crash, and the next start recovers. */
  private static final long STOP_TIMEOUT_MS = 30_000;

  private static final long ASK_TIMEOUT_MS = 10_000;
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(5);

  private final List<FolderLock> locks = new ArrayList<>();
  private final Embedding embedding;
  private final OpenFiles files;
  private final CountDownLatch fatalFailure = new CountDownLatch(1);
  private final BrokerOutcome startOutcome = new BrokerOutcome();
  private final BackgroundPool pool;
  private final BrokerConfig settings;
  private final NodeTls tls;
  private final NodeCallers callers;
  private final List<NettyShard> data = new ArrayList<>();
  private final NettyShard control;
  private final ProcessProbe probe;
  private final NodeSasl sasl;
  private @Nullable NodeHttp http;
  private volatile @Nullable Broker broker;
  private boolean hasLeft;
  private volatile boolean stoppingShards;
  private @Nullable NodeNetwork network;
  private String clusterId = "";

  private BrokerProcess(BrokerConfig settings, Embedding embedding) {
    this.settings = settings;
    this.embedding = embedding;
    this.tls = new NodeTls(settings); // first, because it may reject the configs
    this.callers = new NodeCallers(settings);
    this.files = new OpenFiles(embedding);
    // A test's hooks into the network and the clock are made for one data shard.
    int shards =
        embedding.equals(Embedding.NONE)
            ? DataShardCount.of(settings, Runtime.getRuntime().availableProcessors())
            : 1;
    this.sasl = new NodeSasl(settings, shards);
    int furtherFolders = settings.logDirs().size() - 1;
    this.pool =
        new BackgroundPool(
            BACKGROUND_THREADS
                + shards * (THREADS_OF_A_SHARD + furtherFolders * THREADS_OF_A_FURTHER_FOLDER));
    NettyIo io = NettyIo.choose();
    for (int i = 0; i < shards; i++) {
      data.add(newShard("shard-" + i, io));
    }
    this.control = newShard(CONTROL, io);
    this.probe =
        new ProcessProbe(settings.cluster().isBroker() ? data : List.of(control), HEALTH_TIMEOUT);
  }

  private NettyShard newShard(String name, NettyIo io) {
    return new NettyShard(name, io, pool, new SecureRandomness(), this::onFailure);
  }

  /** The same; {@code formats}: empty data folders become those of a new cluster. */
  public static BrokerProcess start(Map<String, String> properties, boolean formats)
      throws IOException, InterruptedException {
    return start(properties, formats ? FormatOptions.DEFAULTS : null);
  }

  /**
   * Starts a broker; returns when it serves clients.
   *
   * @param properties what server.properties says
   * @param format how empty data folders are formatted; null if they are refused
   * @throws IOException what the machine refused, in one line
   * @throws dev.tidemark.config.InvalidConfigException the first value that cannot be used
   */
  public static BrokerProcess start(Map<String, String> properties, @Nullable FormatOptions format)
      throws IOException, InterruptedException {
    return start(properties, format, Embedding.NONE);
  }

  /** The same as a part of another program. */
  public static BrokerProcess start(
      Map<String, String> properties, @Nullable FormatOptions format, Embedding embedding)
      throws IOException, InterruptedException {
    BrokerConfig settings =
        BrokerConfig.parse(properties, new HeapBudget(Runtime.getRuntime().maxMemory()));
    settings.warnings().forEach(LOG::warn);
    BrokerProcess process = new BrokerProcess(settings, embedding);
    try {
      process.open(format);
      return process;
    } catch (IOException | InterruptedException | RuntimeException e) {
      try {
        process.stop();
      } catch (IOException | RuntimeException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  /**
   * Formats the data folders of a node that are empty.
   *
   * @return the cluster and the folders
   * @throws IllegalArgumentException when the options do not fit the settings, in one line
   */
  public static Formatted format(Map<String, String> properties, FormatOptions options)
      throws IOException {
    BrokerConfig settings = BrokerConfig.parse(properties);
    settings.warnings().forEach(LOG::warn);
    List<Directory> folders = folders(settings);
    List<FolderLock> locks = lock(folders);
    try {
      return NodeFormat.run(settings, folders, options);
    } finally {
      for (FolderLock lock : locks) {
        lock.close();
      }
    }
  }

  private static List<Directory> folders(BrokerConfig settings) throws IOException {
    List<Directory> folders = new ArrayList<>();
    for (String dir : settings.logDirs()) {
      Directory folder = new FileDirectory(Path.of(dir));
      folder.create();
      folders.add(folder);
    }
    return folders;
  }

  private static List<FolderLock> lock(List<Directory> folders) throws IOException {
    List<FolderLock> locks = new ArrayList<>();
    try {
      for (Directory folder : folders) {
        locks.add(FolderLock.take(Path.of(folder.path())));
      }
      return locks;
    } catch (IOException e) {
      for (FolderLock lock : locks) {
        lock.close();
      }
      throw e;
    }
  }

  private void open(@Nullable FormatOptions format) throws IOException, InterruptedException {
    sasl.open();
    List<Directory> folders = UsableFolders.open(settings.logDirs(), files, locks);
    LOG.info(
        "Tidemark {} starts as node {} with data in {}",
        Version.current(),
        settings.nodeId(),
        String.join(", ", settings.logDirs()));
    if (format != null && LogDirectories.areUnformatted(folders)) {
      Formatted unused = NodeFormat.run(settings, folders, format);
    }
    clusterId = LogDirIdentity.read(folders.get(0)).map(LogDirIdentity::clusterId).orElse("");
    if (embedding.equals(Embedding.NONE)) {
      NativeLibraries.chooseDirectory(folders);
      for (Directory folder : folders) {
        DiskReserve reserve = new DiskReserve(Path.of(folder.path()));
        files.addReserve(reserve);
        control.execute(() -> reserve.maintain(control));
      }
    }
    tls.watch(control);
    openHttp();
    NodeNetwork sockets = new NodeNetwork(settings, data, control, tls, embedding);
    network = sockets;
    probe.explainWith(sockets::explain);
    List<Shard> dataShards = data.stream().map(embedding::dataShard).toList();
    Shard controlShard = embedding.controlShard(control);
    Broker started =
        new Broker(
            settings,
            dataShards,
            controlShard,
            folders,
            this::onDiskFailure,
            BootId.withMounts(embedding.bootId(), folders.stream().map(Directory::path).toList()),
            new NodeControls(new JdkLogLevels(), sockets.bounds()),
            sasl.authenticating(sockets.dialers(), dataShards, controlShard));
    sasl.protect(started, dataShards, controlShard);
    sockets.bind(started);
    broker = started;
    List<BrokerIncarnation.Listener> endpoints = new ArrayList<>(sockets.advertised());
    if (http != null && !endpoints.isEmpty()) {
      http.advertised(endpoints.get(0).host()).ifPresent(endpoints::add);
    }
    started.start(endpoints, sockets.advertisedControllers(), startOutcome);
    boolean isBroker = settings.cluster().isBroker();
    if (http != null) {
      http.onStarting(new NodeScraper(started, isBroker, List.of(), control, sockets));
    }
    try {
      startOutcome.await("start", START_TIMEOUT_MS);
    } catch (IOException e) {
      throw sockets.explain(e);
    }
    sockets.acceptClients(started.shardCount());
    if (http != null) {
      http.onServing(
          new NodeScraper(
              started, isBroker, data.subList(0, started.shardCount()), control, sockets));
    }
    probe.onServing(
        () ->
            Optional.ofNullable(
                isBroker
                    ? started.metrics(0).whyNotServing()
                    : started.controllerMetrics().whyNotReady()));
  }

  /** Before the broker starts, which may take long: it is asked how far it is. */
  private void openHttp() throws IOException, InterruptedException {
    if (settings.httpListener().isPresent()) {
      http =
          new NodeHttp(
              settings,
              callers,
              sasl.http(),
              newShard("http", control.io()),
              data.get(0),
              control,
              probe);
      http.bind(tls.ofHttp());
    }
  }

  /** In one line: the node, its cluster, where it listens and where its data are. */
  public String description() {
    return "node %d of cluster %s, listening at %s, data in %s"
        .formatted(
            settings.nodeId(),
            clusterId,
            network().description() + (http == null ? "" : ", HTTP port " + http.port()),
            String.join(", ", settings.logDirs()));
  }

  /** The port of the first listener. */
  public int port() {
    return network().port();
  }

  private NodeNetwork network() {
    return requireNonNull(network, "the process has not started");
  }

  /** For requests to this node and to others, with this node's credentials. */
  public NodeCallers callers() {
    return callers;
  }

  /** The port of the HTTP listener; 0 without one. */
  public int httpPort() {
    NodeHttp open = http;
    return open == null ? 0 : open.port();
  }

  /** The routes of the HTTP listener, for tests that must cover them all. */
  public List<Route> httpRoutes() {
    return requireNonNull(http, "there is no HTTP listener").routes();
  }

  /** Adds the buttons of a development cluster to this broker's dashboard. */
  public void enable(DevControls controls) {
    requireNonNull(http, "there is no HTTP listener").enable(controls);
  }

  /** Waits until the broker cannot go on; for ever, as a rule. */
  public void awaitFatalFailure() throws InterruptedException {
    fatalFailure.await();
  }

  private void onDiskFailure(String why) {
    if (startOutcome.isPending()) {
      startOutcome.onFailed(new IOException(why));
    }
    LOG.error("The broker stops: {}", why);
    probe.onFatalFailure(why);
    fatalFailure.countDown();
  }

  private void onFailure(String shard, Throwable failure) {
    if (stoppingShards && failure instanceof RejectedExecutionException) {
      return; // a message to a shard that has stopped before this one
    }
    boolean starting = startOutcome.isPending();
    if (starting) { // the event may have been a step of the start, which would then never end
      startOutcome.onFailed(new IOException("the start failed: " + failure, failure));
    }
    if (starting || isFatal(shard, failure)) {
      LOG.error("The broker stops: an event on {} failed: {}", shard, failure.toString(), failure);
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
   * True when nobody can say what state the process is in: it lacks memory or classes, or a part of
   * it no longer agrees with the metadata log, which only the control shard writes. After other
   * failures, what they did not touch is still served correctly.
   */
  static boolean isFatal(String shard, Throwable failure) {
    if (failure instanceof ContainedException) {
      return false;
    }
    return (failure instanceof Error && !(failure instanceof StackOverflowError))
        || failure instanceof MetadataNotApplied
        || shard.equals(CONTROL);
  }

  /**
   * Stops cleanly: what was acknowledged is on disk, and the next start needs no recovery. When
   * that fails, this says why, and threads, ports and locks are given up all the same.
   */
  public void stop() throws IOException, InterruptedException {
    List<StopStep> steps = new ArrayList<>();
    steps.add(this::leave);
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
    steps.add(pool::stop); // while the shards still run its completions
    addShardStops(steps);
    NodeHttp open = http;
    if (open != null) {
      steps.add(open::close);
    }
    steps.add(callers::close);
    steps.add(tls::close);
    Collections.reverse(locks);
    locks.forEach(lock -> steps.add(lock::close));
    runAll(steps.iterator());
  }

  /**
   * The first part of {@link #stop}, while clients and other brokers still reach this node: it
   * leads until others do. Its controller goes on.
   */
  public void leave() throws IOException, InterruptedException {
    probe.onStopping();
    Broker running = broker;
    if (running != null && !hasLeft) {
      hasLeft = true;
      BrokerOutcome.await("leave", STOP_TIMEOUT_MS, running::leave);
    }
  }

  private void addShardStops(List<StopStep> steps) {
    steps.add(() -> stoppingShards = true);
    steps.add(control::stop);
    data.forEach(shard -> steps.add(shard::stop));
  }

  private void stopBroker() throws IOException, InterruptedException {
    Broker running = broker;
    if (running != null) {
      broker = null;
      BrokerOutcome.await("stop", STOP_TIMEOUT_MS, running::stop);
    }
  }

  /** The first part of {@link #kill}: nothing is done any more, and nobody has heard of it yet. */
  public void crash() {
    probe.onStopping();
    data.forEach(NettyShard::crash);
    control.crash();
    pool.crash();
    broker = null;
  }

  /**
   * Ends at once, as near to a kill of the process as can be within one: nobody is told, nothing
   * more is written and no folder is marked as clean, but what was written stays. Returns when
   * threads, files, ports and locks are given up; the folders can be started again then.
   */
  public void kill() throws IOException, InterruptedException {
    crash();
    List<StopStep> steps = new ArrayList<>();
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
    steps.add(tls::close);
    steps.add(files::close);
    locks.forEach(lock -> steps.add(lock::close));
    runAll(steps.iterator());
  }

  /**
   * Asks the broker for what it knows, as one event on its first data shard; {@link NodeInsight}
   * says what may be asked there.
   *
   * @throws IOException when the broker has not answered in time
   */
  public <T> T ask(Function<NodeInsight, T> question) throws IOException, InterruptedException {
    Broker running = requireNonNull(broker, "the broker does not run");
    CompletableFuture<T> answer = new CompletableFuture<>();
    data.get(0)
        .execute(
            () -> {
              try {
                answer.complete(question.apply(running.insight()));
              } catch (RuntimeException e) {
                answer.completeExceptionally(e);
              }
            });
    try {
      return answer.get(ASK_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException("the broker has not answered for " + ASK_TIMEOUT_MS + " ms", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the broker cannot tell what it knows", e.getCause());
    }
  }

  /** Runs every step whatever the others throw; throws what the first one threw. */
  private static void runAll(Iterator<StopStep> steps) throws IOException, InterruptedException {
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

  /** A part of stopping. */
  @FunctionalInterface
  private interface StopStep {
    void run() throws IOException, InterruptedException;
  }
}
