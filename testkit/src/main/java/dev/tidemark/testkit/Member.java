package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.Engine;
import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A node of a cluster, running or not. It keeps the port of its first start. */
final class Member {
  static final String HTTP_LISTENER = "tidemark.http.listener";
  static final String SCHEMAS_LISTENER = "tidemark.schemas.listener";

  /** A secured broker's first listener, with mutual TLS, for other nodes and the testkit. */
  static final String NODES = "NODES";

  /** A secured broker's listener for the test's clients. */
  static final String USERS = "SASL_SSL";

  private static final String HOST = "127.0.0.1";

  private final int id;
  private final String listener;
  private final Map<String, String> configs;
  private final String clusterId;
  private final String voters;
  private final boolean secure;
  private final Map<String, Integer> extraListeners = new LinkedHashMap<>();
  private int port;
  private int httpPort;
  private volatile @Nullable EngineNode node;

  /**
   * Creates a node without starting it.
   *
   * @param listener the name of its first listener
   * @param port that listener's port; 0 for any free port
   * @param configs all other keys of server.properties
   * @param voters see {@link Engine#start}
   */
  Member(
      int id,
      String listener,
      int port,
      Map<String, String> configs,
      String clusterId,
      String voters,
      boolean secure) {
    this.secure = secure;
    this.id = id;
    this.listener = listener;
    this.port = port;
    this.configs = Map.copyOf(configs);
    this.clusterId = clusterId;
    this.voters = voters;
  }

  int id() {
    return id;
  }

  int port() {
    return port;
  }

  String address() {
    return HOST + ":" + port;
  }

  /** Returns the address for the test's clients. */
  String clientAddress() {
    return secure ? address(USERS) : address();
  }

  private String protocol(String name) {
    if (!secure) {
      return "PLAINTEXT";
    }
    return name.equals(NODES) || name.equals(ClusterNodes.CONTROLLER) ? "SSL" : "SASL_SSL";
  }

  boolean isBroker() {
    return !listener.equals(ClusterNodes.CONTROLLER);
  }

  /** Names the node in messages. */
  String name() {
    return (isBroker() ? "broker " : "controller ") + id;
  }

  /** Returns the port of the controller listener, or 0 if there is none. */
  int controllerPort() {
    return isBroker() ? extraListeners.getOrDefault(ClusterNodes.CONTROLLER, 0) : port;
  }

  /** Must be called before the first start. */
  void addListener(String name, int listenerPort) {
    extraListeners.put(name, listenerPort);
  }

  /** Returns the address of an additional listener. */
  String address(String listenerName) {
    Integer found = extraListeners.get(listenerName);
    if (found == null) {
      throw new IllegalArgumentException(
          "there is no listener %s; the brokers have %s besides %s"
              .formatted(listenerName, extraListeners.keySet(), listener));
    }
    return HOST + ":" + found;
  }

  String httpUrl() {
    if (httpPort == 0) {
      throw new IllegalStateException(
          "The HTTP listener is off. Use builder().http() or @Tidemark(http = true).");
    }
    return "http://" + HOST + ":" + httpPort;
  }

  boolean isRunning() {
    return node != null;
  }

  /** Returns the node, or null if it is down. */
  @Nullable EngineNode node() {
    return node;
  }

  /** Returns the node, or null if it is down or frozen and so cannot be queried. */
  @Nullable EngineNode awake() {
    EngineNode running = node;
    return running == null || running.isFrozen() ? null : running;
  }

  /** Returns the node's server.properties. */
  Map<String, String> properties() {
    Map<String, String> all = new LinkedHashMap<>(configs);
    all.put("node.id", String.valueOf(id));
    StringBuilder listeners = new StringBuilder(listener + "://" + address());
    StringBuilder protocols = new StringBuilder(listener + ":" + protocol(listener));
    for (String extra : extraListeners.keySet()) {
      listeners.append(",").append(extra).append("://").append(address(extra));
      protocols.append(",").append(extra).append(":").append(protocol(extra));
    }
    if (secure && controllerPort() == 0) {
      protocols.append(",").append(ClusterNodes.CONTROLLER).append(":SSL");
    }
    all.put("listeners", listeners.toString());
    all.put("listener.security.protocol.map", protocols.toString());
    if (httpPort != 0) {
      all.computeIfPresent(
          HTTP_LISTENER, (key, address) -> address.replaceFirst(":0$", ":" + httpPort));
    }
    return all;
  }

  void start(Engine engine, int awaitedBrokers, BiConsumer<String, String> onInitProducer)
      throws IOException, InterruptedException {
    EngineNode started =
        engine.start(properties(), clusterId, voters, awaitedBrokers, onInitProducer);
    node = started;
    port = started.port();
    httpPort = started.httpPort();
  }

  void wake() {
    if (node != null) {
      node.wake();
    }
  }

  void crash() {
    if (node != null) {
      node.crash();
    }
  }

  void controlledShutdown() throws IOException, InterruptedException {
    if (node != null) {
      node.leave();
    }
  }

  void stop() throws IOException, InterruptedException {
    EngineNode running = node;
    node = null;
    if (running != null) {
      running.stop();
    }
  }

  void kill() throws IOException, InterruptedException {
    EngineNode running = node;
    node = null;
    if (running != null) {
      running.kill();
    }
  }
}
