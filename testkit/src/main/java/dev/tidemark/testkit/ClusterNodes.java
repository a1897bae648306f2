package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.Engine;
import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a cluster. With one broker and one voter, a single node has both roles. Otherwise
 * the controllers are separate nodes unless the roles are combined.
 */
final class ClusterNodes {
  private static final int ABORT_TIMEOUT_SECONDS = 60;

  /**
   * The step by which the control clocks advance. It is far below any timeout between nodes, so
   * that healthy nodes respond in time.
   */
  private static final long CONTROL_STEP_MS = 10;

  static final String CONTROLLER = "CONTROLLER";
  static final String CLIENTS = "PLAINTEXT";

  private final Engine engine;
  private final ClusterLayout layout;
  private final boolean deletesRoot;
  private final List<Member> controllers;
  private final @Nullable RegistryPort registry;
  private final Map<Integer, Member> brokers = new ConcurrentSkipListMap<>();

  /** The client id that last initialized each transactional id. Written by the brokers. */
  private final Map<String, String> transactionalClients = new ConcurrentHashMap<>();

  ClusterNodes(Engine engine, ClusterLayout layout, boolean deletesRoot) throws IOException {
    this.engine = engine;
    this.layout = layout;
    this.deletesRoot = deletesRoot;
    this.controllers = layout.controllers();
    this.registry =
        layout.plan().configs().containsKey(Member.SCHEMAS_LISTENER)
            ? new RegistryPort(this::schemasPort)
            : null;
  }

  /** Null if the schema registry is off. */
  @Nullable RegistryPort registry() {
    return registry;
  }

  private int schemasPort() {
    return brokers.values().stream()
        .map(Member::awake)
        .filter(Objects::nonNull)
        .mapToInt(EngineNode::schemasPort)
        .findFirst()
        .orElse(0);
  }

  void start() throws IOException, InterruptedException {
    startAll(controllers);
    for (int id = 1; id <= layout.plan().brokers(); id++) {
      brokers.put(id, layout.broker(id));
    }
    // An application may already be retrying a fixed port.
    startAll(brokers(), layout.plan().port() == 0 ? 1 : brokers.size());
  }

  /** Starts a broker with the next id. */
  Member addBroker() throws IOException, InterruptedException {
    if (layout.plan().isStandalone()) {
      throw new IllegalStateException(
          "a cluster of one node cannot grow; start it with brokers(2) or voters(3)");
    }
    Member added = layout.broker(brokers.size() + 1);
    start(List.of(added));
    brokers.put(added.id(), added);
    return added;
  }

  /** Undoes {@link #addBroker}. */
  void removeAddedBrokers() throws IOException, InterruptedException {
    for (int id = brokers.size(); id > layout.plan().brokers(); id--) {
      broker(id).kill();
      brokers.remove(id);
      any().unregisterBroker(id);
      engine.delete(logDir(id));
    }
  }

  ClusterLayout layout() {
    return layout;
  }

  Map<String, String> transactionalClients() {
    return transactionalClients;
  }

  private void startAll(List<Member> members) throws IOException, InterruptedException {
    startAll(members, 1);
  }

  /** Starts the nodes in parallel, since startup mostly waits. */
  private void startAll(List<Member> members, int awaitedBrokers)
      throws IOException, InterruptedException {
    if (members.size() <= 1) {
      for (Member member : members) {
        member.start(engine, awaitedBrokers, transactionalClients::put);
      }
      return;
    }
    ExecutorService threads = Executors.newFixedThreadPool(members.size());
    try {
      List<Future<?>> starts = new ArrayList<>();
      for (Member member : members) {
        starts.add(
            threads.submit(() -> {
              member.start(engine, awaitedBrokers, transactionalClients::put);
              return null;
            }));
      }
      for (Future<?> start : starts) {
        start.get();
      }
    } catch (ExecutionException e) {
      throw failure(e.getCause());
    } finally {
      threads.shutdownNow(); // after a failure, interrupts the other starts
      boolean _ = threads.awaitTermination(ABORT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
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

  /** Returns any broker that is running and not frozen. */
  EngineNode any() {
    for (Member broker : brokers.values()) {
      EngineNode node = broker.awake();
      if (node != null) {
        return node;
      }
    }
    throw new IllegalStateException("no broker is running; start or wake one first");
  }

  /** Returns a broker or a controller. */
  Member member(int id) {
    return all().stream()
        .filter(member -> member.id() == id)
        .findAny()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "there is no broker %d; the cluster has %s, and the controllers %s"
                    .formatted(id, brokers.keySet(), ids(controllers()))));
  }

  static List<Integer> ids(List<Member> members) {
    return members.stream().map(Member::id).toList();
  }

  /** Starts these nodes. Rejects a start that would wait forever for a quorum. */
  void start(List<Member> members) throws IOException, InterruptedException {
    List<Member> missing =
        controllers().stream()
            .filter(one -> one.awake() == null && !members.contains(one))
            .toList();
    if (2 * missing.size() > controllers().size() && members.stream().anyMatch(Member::isBroker)) {
      throw new IllegalStateException(
          ("a broker cannot start without a majority of controllers, and %s are down or frozen;"
                  + " wake them, or name them in the same start(...)")
              .formatted(ids(missing)));
    }
    startAll(members);
  }

  /** Starts the nodes that are down, and returns them. */
  List<Member> startStopped() throws IOException, InterruptedException {
    List<Member> stopped = all().stream().filter(member -> !member.isRunning()).toList();
    startAll(stopped);
    return stopped;
  }

  /** Returns the voters, whether or not they are also brokers. */
  List<Member> controllers() {
    return controllers.isEmpty()
        ? brokers().subList(0, layout.plan().voters())
        : List.copyOf(controllers);
  }

  List<Member> all() {
    List<Member> all = new ArrayList<>(brokers.values());
    all.addAll(controllers);
    return all;
  }

  /**
   * Advances the control clocks of all nodes in small steps. After each step, waits for the
   * unfrozen nodes to catch up.
   */
  void advanceControlPlane(long ms) throws IOException, InterruptedException {
    for (long remainingMs = ms; remainingMs > 0; remainingMs -= CONTROL_STEP_MS) {
      for (Member member : all()) { // brokers first: a lease expires before its session does
        EngineNode node = member.node();
        if (node != null) {
          node.moveControlClock(Math.min(remainingMs, CONTROL_STEP_MS));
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

  /** Kills a broker and discards its unsynced data. */
  void losePower(Member broker) throws IOException, InterruptedException {
    broker.kill();
    engine.losePower(logDir(broker.id()));
  }

  /**
   * Kills a broker and deletes its log directory except for {@code meta.properties}. That file
   * keeps the directory id, without which the broker would wait for its old disk to return.
   */
  void loseDisk(Member broker) throws IOException, InterruptedException {
    if (broker.controllerPort() != 0) {
      throw new IllegalArgumentException(
          "%s is a voter, which needs an operator to replace its disk; use losePower(%d)"
              .formatted(broker.name(), broker.id()));
    }
    Path identity = logDir(broker.id()).resolve("meta.properties");
    broker.kill();
    byte[] metaProperties = Files.readAllBytes(identity);
    engine.delete(logDir(broker.id()));
    Path unused = Files.createDirectories(logDir(broker.id()));
    unused = Files.write(identity, metaProperties);
  }

  private Path logDir(int id) {
    return layout.logDir(id);
  }

  /**
   * Stops all nodes, brokers before controllers. A failure does not skip the other nodes. If the
   * data is deleted, the nodes are killed instead of shut down.
   */
  void close() throws IOException, InterruptedException {
    if (registry != null) {
      registry.close();
    }
    // Crash all nodes at once, or the surviving ones would log the loss of the others.
    if (deletesRoot) {
      brokers.values().forEach(Member::crash);
      controllers.forEach(Member::crash);
    }
    List<Step> steps = new ArrayList<>();
    if (!deletesRoot) { // controlled shutdown needs the quorum, and the voters may be brokers
      all().forEach(Member::wake);
      brokers.values().forEach(broker -> steps.add(broker::controlledShutdown));
    }
    brokers.values().forEach(broker -> steps.add(deletesRoot ? broker::kill : broker::stop));
    controllers.forEach(node -> steps.add(deletesRoot ? node::kill : node::stop));
    if (deletesRoot) {
      steps.add(() -> engine.delete(layout.root()));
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

  /** One step of closing. */
  @FunctionalInterface
  private interface Step {
    void run() throws IOException, InterruptedException;
  }
}
