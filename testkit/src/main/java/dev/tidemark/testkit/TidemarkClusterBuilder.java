package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.DeclaredFile;
import dev.tidemark.testkit.spi.Engine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Configures and starts a {@link TidemarkCluster}. Each option returns this builder. */
public final class TidemarkClusterBuilder {
  private static final int MAX_BROKERS = 9;
  private static final int MAX_REPLICAS = 3;
  private static final int MAX_PORT = 65_535;
  private static final Path SHARED_MEMORY = Path.of("/dev/shm");
  private static final Set<Integer> VOTERS = Set.of(1, 3, 5);
  private static final List<String> RESERVED_LISTENERS =
      List.of(ClusterNodes.CLIENTS, ClusterNodes.CONTROLLER);

  /** Configs that the cluster sets itself, because they differ between nodes. */
  private static final List<String> RESERVED_KEYS =
      List.of(
          "node.id",
          "broker.id",
          "process.roles",
          "listeners",
          "advertised.listeners",
          "listener.security.protocol.map",
          "broker.rack",
          "log.dirs",
          "log.dir",
          "controller.listener.names",
          "controller.quorum.bootstrap.servers",
          "controller.quorum.voters");

  private final Map<String, String> nodeConfigs = new LinkedHashMap<>();
  private final List<NewTopic> topics = new ArrayList<>();
  private int brokers = 1;
  private int voters = 1;
  private boolean combined;
  private int port;
  private boolean inMemory;
  private @Nullable Path dataDir;
  private @Nullable SourceLink link;
  private @Nullable Path declaredPath;
  private @Nullable List<String> users;
  private List<String> racks = List.of();
  private List<String> listeners = List.of();

  TidemarkClusterBuilder() {}

  /** Sets the number of brokers, 1 to 9; the default is 1. Broker ids start at 1. */
  public TidemarkClusterBuilder brokers(int count) {
    if (count < 1 || count > MAX_BROKERS) {
      throw new IllegalArgumentException(
          "a cluster of %d brokers is not possible; give 1 to %d".formatted(count, MAX_BROKERS));
    }
    brokers = count;
    return this;
  }

  /**
   * Sets the number of controller voters: 1 (the default), 3 or 5. In a cluster of several nodes
   * they are separate nodes with ids from 101, unless {@link #combined}.
   */
  public TidemarkClusterBuilder voters(int count) {
    if (!VOTERS.contains(count)) {
      throw new IllegalArgumentException(
          "%d voting controllers are not possible; give 1, 3 or 5".formatted(count));
    }
    voters = count;
    return this;
  }

  /**
   * Makes the first {@link #voters} brokers also act as controllers ({@code
   * process.roles=broker,controller}), so that a fault of such a node hits both roles.
   */
  public TidemarkClusterBuilder combined() {
    combined = true;
    return this;
  }

  /**
   * Sets the port of broker 1; the others use the following ports. By default each uses any free
   * port.
   */
  public TidemarkClusterBuilder port(int firstPort) {
    if (firstPort < 0 || firstPort > MAX_PORT - MAX_BROKERS) {
      throw new IllegalArgumentException(
          "%d is not a valid port for the first broker; give 1 to %d, or 0 for free ports"
              .formatted(firstPort, MAX_PORT - MAX_BROKERS));
    }
    port = firstPort;
    return this;
  }

  /** Stores the data in this new or empty directory, and keeps it after the cluster is closed. */
  public TidemarkClusterBuilder folder(Path dir) {
    dataDir = dir;
    return this;
  }

  /**
   * Stores the data in memory instead of a {@link #folder}: off the heap, in {@code /dev/shm},
   * which may be as small as 64 MB in a container. The data survives broker restarts and is deleted
   * with the cluster. Without {@code /dev/shm}, the default applies: a temporary directory that is
   * never synced.
   */
  public TidemarkClusterBuilder inMemory() {
    inMemory = true;
    dataDir = null;
    return this;
  }

  /**
   * Assigns the brokers to these racks round-robin. Replicas are spread over racks. To let
   * consumers with a {@code client.rack} read from the nearest replica, also call {@code
   * setting("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector")}.
   */
  public TidemarkClusterBuilder racks(String... names) {
    racks = List.of(names);
    return this;
  }

  /**
   * Adds listeners with these names to each broker, on free ports and with the same security as the
   * client listener. {@link TidemarkCluster#bootstrapServers(String)} returns their addresses.
   */
  public TidemarkClusterBuilder listeners(String... names) {
    for (String name : names) {
      if (!name.matches("[A-Z][A-Z0-9_]*") || RESERVED_LISTENERS.contains(name)) {
        throw new IllegalArgumentException(
            "'%s' is not a valid name for an additional listener; give one in capital letters, but none of %s"
                .formatted(name, RESERVED_LISTENERS));
      }
    }
    listeners = List.of(names);
    return this;
  }

  /**
   * Opens the HTTP API, metrics and dashboard on a free port of each broker; see {@link
   * TidemarkCluster#httpUrl}.
   */
  public TidemarkClusterBuilder http() {
    return setting(Member.HTTP_LISTENER, "127.0.0.1:0");
  }

  /**
   * Turns the schema registry on; see {@link TidemarkCluster#schemaRegistryUrl}. {@link
   * TidemarkCluster#clientProps()} and Spring's clients then name it.
   */
  public TidemarkClusterBuilder schemaRegistry() {
    return setting(Member.SCHEMAS_LISTENER, "127.0.0.1:0");
  }

  /**
   * Requires TLS, a SCRAM-SHA-512 login and ACLs on all listeners. Creates a certificate, the super
   * user {@code admin}, and the given users, who start without ACLs. {@link
   * TidemarkCluster#clientProps} returns each user's client configs; injected clients and {@link
   * TidemarkClients} log in as {@code admin}.
   */
  public TidemarkClusterBuilder secure(String... userNames) {
    users = validUsers(List.of(userNames));
    return this;
  }

  private static List<String> validUsers(List<String> names) {
    for (String name : names) {
      if (!name.matches("\\w[\\w.@-]*")) {
        throw new IllegalArgumentException(
            "'%s' is not a valid name for a test user; use letters, digits and _ . @ -"
                .formatted(name));
      }
    }
    return names;
  }

  /**
   * Sets a key of server.properties on every broker and controller. {@link #start} rejects an
   * invalid value, and reports an unknown key on standard error.
   */
  public TidemarkClusterBuilder setting(String key, String value) {
    if (RESERVED_KEYS.contains(key)) {
      throw new IllegalArgumentException(
          key + " differs from broker to broker, so the cluster sets it; leave it out");
    }
    nodeConfigs.put(key, value);
    return this;
  }

  /**
   * Mirrors all topics and group offsets of a running cluster, also those created later. Mirrors
   * appear shortly after {@link #start}; {@link TidemarkCluster#await} waits for one.
   */
  public TidemarkClusterBuilder following(TidemarkCluster source) {
    link = new SourceLink(source);
    return this;
  }

  /** Creates a topic with one replica per broker, up to three replicas. */
  public TidemarkClusterBuilder topic(String name, int partitions) {
    return topic(name, partitions, 0, Map.of());
  }

  /**
   * Creates a topic.
   *
   * @param replicas the replication factor; 0 for one replica per broker, up to three
   * @param configs the topic configs, e.g. {@code min.insync.replicas}
   */
  public TidemarkClusterBuilder topic(
      String name, int partitions, int replicas, Map<String, String> configs) {
    topics.add(new NewTopic(name, partitions, replicas, configs));
    return this;
  }

  /**
   * Creates the topics and quotas of a file for {@code tidemark apply}, with at most one replica
   * per broker. A {@link #secure} cluster also gets the file's ACLs, and its users with generated
   * passwords; {@link TidemarkCluster#clientProps(String)} returns their configs.
   */
  public TidemarkClusterBuilder apply(Path file) {
    declaredPath = file;
    return this;
  }

  /**
   * Starts the cluster. Returns when all brokers are ready, and the topics have leaders and all
   * replicas in sync.
   *
   * @throws IllegalArgumentException if a config or topic is rejected
   * @throws UncheckedIOException if a port or directory cannot be used
   */
  public TidemarkCluster start() {
    if (combined && voters > brokers) {
      throw new IllegalArgumentException(
          "%d voters do not fit on %d brokers; add brokers, or leave combined() out"
              .formatted(voters, brokers));
    }
    if (users != null && (listeners.contains(Member.NODES) || listeners.contains(Member.USERS))) {
      throw new IllegalArgumentException(
          "a secure cluster has the listeners %s and %s already; choose other names"
              .formatted(Member.NODES, Member.USERS));
    }
    Engine engine = EngineLoader.engine();
    DeclaredFile file = declaredPath == null ? null : engine.readDeclared(declaredPath);
    List<String> allUsers =
        users == null || file == null
            ? users
            : Stream.concat(users.stream(), validUsers(file.users()).stream()).distinct().toList();
    try {
      requireFreePorts();
      Path dir = dataDir;
      Path root = dir == null ? createTempDir() : dir;
      requireUnused(root);
      Map<String, String> configs = new LinkedHashMap<>(nodeConfigs);
      if (link != null) {
        configs.putAll(link.prepare(root));
      }
      var plan =
          new ClusterLayout.Plan(
              brokers, voters, combined, port, racks, listeners, Map.copyOf(configs), allUsers);
      ClusterNodes nodes =
          new ClusterNodes(engine, new ClusterLayout(plan, root, engine), dir == null);
      TidemarkCluster cluster = new TidemarkCluster(nodes, initialTopics(), file);
      try {
        nodes.start();
        if (!nodeConfigs
            .isEmpty()) { // many tests have no logger, and would never see the broker's warning
          engine
              .unknownKeys(nodes.broker(1).properties())
              .forEach(warning -> System.err.println("Tidemark: " + warning));
        }
        // With two brokers, the default min ISR of 2 would require both to be up for every write.
        String minIsr = nodeConfigs.getOrDefault("min.insync.replicas", brokers == 2 ? "1" : "");
        if (!minIsr.isEmpty()) {
          nodes.any().alterClusterConfig("min.insync.replicas", minIsr);
        }
        cluster.createInitialTopics();
        if (link != null) {
          link.create(nodes.any());
        }
        return cluster;
      } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
        try {
          cluster.close();
        } catch (RuntimeException alsoFailed) {
          e.addSuppressed(alsoFailed);
        }
        throw e;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while starting the cluster", e);
    }
  }

  private Path createTempDir() throws IOException {
    String prefix = "tidemark-test-";
    return inMemory && Files.isWritable(SHARED_MEMORY)
        ? Files.createTempDirectory(SHARED_MEMORY, prefix)
        : Files.createTempDirectory(prefix);
  }

  private List<NewTopic> initialTopics() {
    return topics.stream()
        .map(topic ->
            topic.replicas() == 0 ? topic.withReplicas(Math.min(brokers, MAX_REPLICAS)) : topic)
        .toList();
  }

  private void requireFreePorts() throws IOException {
    for (int candidate = port; port != 0 && candidate < port + brokers; candidate++) {
      try {
        new ServerSocket(candidate, 1, InetAddress.getLoopbackAddress()).close();
      } catch (BindException e) {
        throw new IOException(
            "port %d on 127.0.0.1 is in use by another cluster or program; stop that, or omit port() to use free ports"
                .formatted(candidate),
            e);
      }
    }
  }

  private static void requireUnused(Path root) throws IOException {
    if (Files.isDirectory(root)) {
      try (var entries = Files.newDirectoryStream(root)) {
        if (entries.iterator().hasNext()) {
          throw new IllegalArgumentException(
              root + " is not empty; give the cluster an empty directory, or omit folder()");
        }
      }
    }
  }
}
