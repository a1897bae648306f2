package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.Engine;
import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a cluster. One broker alone is its own controller; beside several, controllers are
 * nodes of their own.
 */
final class ClusterNodes {
  private static final int FIRST_CONTROLLER = 101;
  private static final int GIVE_UP_SECONDS = 60;

  /** Far less than any time-out between nodes, so that those who can answer do so in time. */
  private static final long CONTROL_STEP_MS = 10;

  static final String CONTROLLER = "CONTROLLER";
  static final String CLIENTS = "PLAINTEXT";

  private final Engine engine;
  private final Path root;
  private final boolean deletesRoot;
  private final String clusterId;
  private final Map<String, String> settings;
  private final List<Member> controllers = new ArrayList<>();
  private final Map<Integer, Member> brokers = new TreeMap<>();

  ClusterNodes(
      Engine engine,
      Path root,
      boolean deletesRoot,
      String clusterId,
      Map<String, String> settings) {
    this.engine = engine;
    this.root = root;
    this.deletesRoot = deletesRoot;
    this.clusterId = clusterId;
    this.settings = settings;
  }

  void start(int count, int voters, int port, List<String> racks, List<String> listeners)
      throws IOException, InterruptedException {
    boolean alone = count == 1 && voters == 1;
    if (!alone) {
      addControllers(voters);
      startAll(controllers);
    }
    Map<String, String> more = alone ? Map.of("process.roles", "broker,controller") : ofBrokers();
    for (int id = 1; id <= count; id++) {
      int own = port == 0 ? 0 : port + id - 1;
      Map<String, String> all = settingsOf(id, more);
      if (!racks.isEmpty()) {
        all.put("broker.rack", racks.get((id - 1) % racks.size()));
      }
      Member broker = new Member(id, CLIENTS, own, all, clusterId, "");
      List<Integer> ports = freePorts(listeners.size());
      for (int i = 0; i < ports.size(); i++) {
        broker.addListener(listeners.get(i), ports.get(i));
      }
      brokers.put(id, broker);
    }
    startAll(List.copyOf(brokers.values()));
  }

  private Map<String, String> ofBrokers() {
    return Map.of(
        "process.roles",
        "broker",
        "controller.listener.names",
        CONTROLLER,
        "controller.quorum.bootstrap.servers",
        controllers.stream().map(Member::address).collect(Collectors.joining(",")));
  }

  /** They know each other by their ports, so these are drawn before. */
  private void addControllers(int count) throws IOException {
    List<Integer> ports = freePorts(count);
    List<String> voters = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      voters.add(
          "%d@127.0.0.1:%d:%s".formatted(FIRST_CONTROLLER + i, ports.get(i), engine.newId()));
    }
    Map<String, String> more =
        Map.of(
            "process.roles",
            "controller",
            "controller.listener.names",
            CONTROLLER,
            "controller.quorum.bootstrap.servers",
            ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")));
    for (int i = 0; i < count; i++) {
      int id = FIRST_CONTROLLER + i;
      controllers.add(
          new Member(
              id,
              CONTROLLER,
              ports.get(i),
              settingsOf(id, more),
              clusterId,
              String.join(",", voters)));
    }
  }

  /** All are held until the last one is found, so that no two are the same. */
  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      return sockets.stream().map(ServerSocket::getLocalPort).toList();
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  private Map<String, String> settingsOf(int id, Map<String, String> more) {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("offsets.topic.num.partitions", "5");
    all.put("group.initial.rebalance.delay.ms", "0");
    // A follower may hear of a new partition before its leader does, and would then wait a second.
    all.put("replica.fetch.backoff.ms", "10");
    all.putAll(settings);
    all.putAll(more);
    all.put("log.dirs", folder(id).toString());
    return all;
  }

  /** At the same time, for most of a start is waiting. */
  private void startAll(List<Member> members) throws IOException, InterruptedException {
    if (members.size() == 1) {
      members.get(0).start(engine);
      return;
    }
    ExecutorService threads = Executors.newFixedThreadPool(members.size());
    try {
      List<Future<?>> starts = new ArrayList<>();
      for (Member member : members) {
        starts.add(
            threads.submit(
                () -> {
                  member.start(engine);
                  return null;
                }));
      }
      for (Future<?> start : starts) {
        start.get();
      }
    } catch (ExecutionException e) {
      throw failure(e.getCause());
    } finally {
      threads.shutdownNow(); // after a failure the others give up
      boolean unused = threads.awaitTermination(GIVE_UP_SECONDS, TimeUnit.SECONDS);
    }
  }

  private static RuntimeException failure(@Nullable Throwable cause) throws IOException {
    if (cause instanceof IOException failure) {
      throw failure;
    }
    return cause instanceof RuntimeException failure ? failure : new IllegalStateException(cause);
  }

  List<Member> brokers() {
    return List.copyOf(brokers.values());
  }

  Member broker(int id) {
    Member found = brokers.get(id);
    if (found == null) {
      throw new IllegalArgumentException(
          "there is no broker %d; the cluster has %s".formatted(id, brokers.keySet()));
    }
    return found;
  }

  /** A broker that runs. */
  EngineNode any() {
    for (Member broker : brokers.values()) {
      EngineNode node = broker.awake();
      if (node != null) {
        return node;
      }
    }
    throw new IllegalStateException("no broker runs; start or wake one first");
  }

  void start(Member broker) throws IOException, InterruptedException {
    broker.start(engine);
  }

  /** Starts the brokers that do not run, and returns them. */
  List<Member> startEnded() throws IOException, InterruptedException {
    List<Member> ended = brokers.values().stream().filter(broker -> !broker.runs()).toList();
    if (!ended.isEmpty()) {
      startAll(ended);
    }
    return ended;
  }

  List<Member> controllers() {
    return List.copyOf(controllers);
  }

  List<Member> all() {
    List<Member> all = new ArrayList<>(brokers.values());
    all.addAll(controllers);
    return all;
  }

  /** Lets time pass between all nodes, step by step and as fast as those that are awake follow. */
  void advanceControlPlane(long ms) throws IOException, InterruptedException {
    for (long leftMs = ms; leftMs > 0; leftMs -= CONTROL_STEP_MS) {
      for (Member member : all()) { // brokers first: a lease ends before its session does
        EngineNode node = member.node();
        if (node != null) {
          node.moveControlClock(Math.min(leftMs, CONTROL_STEP_MS));
        }
      }
      for (Member member : all()) {
        EngineNode node = member.awake();
        if (node != null) {
          node.catchUpWithControlClock();
        }
      }
    }
  }

  /** Ends a broker, and what it had not synced is gone. */
  void losePower(Member broker) throws IOException, InterruptedException {
    broker.kill();
    engine.losePower(folder(broker.id()));
  }

  /**
   * Ends a broker, and all it had written is gone but for the name of its folder: without it the
   * broker would wait for the disk that has its replicas.
   */
  void loseDisk(Member broker) throws IOException, InterruptedException {
    Path identity = folder(broker.id()).resolve("meta.properties");
    broker.kill();
    byte[] name = Files.readAllBytes(identity);
    engine.delete(folder(broker.id()));
    Path unused = Files.createDirectories(folder(broker.id()));
    unused = Files.write(identity, name);
  }

  private Path folder(int id) {
    return root.resolve("node-" + id);
  }

  /**
   * Ends all, brokers before the controllers, each whatever becomes of another. Data that go need
   * no clean stop.
   */
  void close() throws IOException, InterruptedException {
    if (deletesRoot) { // all at once, or those that are left would tell of those that have gone
      brokers.values().forEach(Member::crash);
      controllers.forEach(Member::crash);
    }
    List<Step> steps = new ArrayList<>();
    brokers.values().forEach(broker -> steps.add(deletesRoot ? broker::kill : broker::stop));
    controllers.forEach(node -> steps.add(deletesRoot ? node::kill : node::stop));
    if (deletesRoot) {
      steps.add(() -> engine.delete(root));
    }
    runAll(steps);
  }

  private static void runAll(List<Step> steps) throws IOException, InterruptedException {
    if (!steps.isEmpty()) {
      try {
        steps.get(0).run();
      } finally {
        runAll(steps.subList(1, steps.size()));
      }
    }
  }

  /** A part of closing. */
  @FunctionalInterface
  private interface Step {
    void run() throws IOException, InterruptedException;
  }
}
