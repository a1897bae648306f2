package dev.tidemark.bench.rig;

import dev.tidemark.bench.load.Endpoint;
import dev.tidemark.bench.load.JavaClients;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.load.Wire;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.jspecify.annotations.Nullable;

/**
 * Nodes of one product, numbered from 1 with the brokers first. Closing kills them and deletes
 * their data.
 */
public final class Cluster implements AutoCloseable {
  private final Rig rig;
  private final Product product;
  private final Path directory;
  private final List<Node> nodes = new ArrayList<>();
  private final List<Node> brokers;
  private final List<Node> voters;
  private final Set<Integer> terminated = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Process> running = new ConcurrentHashMap<>();
  private final Map<String, Object> clientConfig = new HashMap<>();
  private final Set<String> warmedLoads = new HashSet<>();
  private @Nullable SSLContext tls;
  private @Nullable Admin admin;

  /** Configures and formats the nodes, without starting them. */
  public Cluster(Rig rig, Product product, ClusterSpec spec) throws Exception {
    this.rig = rig;
    this.product = product;
    this.directory = rig.newDirectory(product.getClass().getSimpleName());
    for (int id = 1; id <= spec.nodes() + spec.controllers(); id++) {
      boolean isApart = spec.listeners() == ClusterSpec.Listeners.NAMESPACED;
      nodes.add(Node.allocate(id, isApart ? Namespaces.host(id) : Endpoint.LOOPBACK, rig));
    }
    brokers = nodes.subList(0, spec.nodes());
    voters = spec.controllers() == 0 ? nodes : nodes.subList(spec.nodes(), nodes.size());
    clientConfig.put("bootstrap.servers", bootstrapServers());
    Map<String, String> shared = new HashMap<>(product.config(spec));
    shared.put("log.segment.delete.delay.ms", "500"); // frees a round's data before the next
    boolean logsIn = spec.listeners() == ClusterSpec.Listeners.SCRAM;
    if (logsIn || spec.listeners() == ClusterSpec.Listeners.TLS) {
      Certificate certificate = Certificate.create(rig, directory);
      tls = certificate.clientContext(logsIn);
      shared.putAll(certificate.config("key"));
      shared.putAll(certificate.config("trust"));
      shared.put("ssl.client.auth", logsIn ? "required" : "requested");
      clientConfig.putAll(logsIn ? certificate.config("key") : Map.of());
      clientConfig.putAll(certificate.config("trust"));
      clientConfig.put("security.protocol", "SSL");
    }
    shared.putAll(spec.config());
    format(spec.listeners(), shared);
  }

  private void format(ClusterSpec.Listeners listeners, Map<String, String> shared)
      throws Exception {
    boolean hasQuorum = nodes.size() > 1 || product.alwaysHasQuorum();
    String clusterId = Uuid.randomUuid().toString();
    String initialVoters =
        join(
            voters,
            node ->
                node.id() + "@" + node.address(node.controllerPort()) + ":" + Uuid.randomUuid());
    List<Callable<String>> commands = new ArrayList<>();
    for (Node node : nodes) {
      Map<String, String> config =
          new TreeMap<>(
              node.listenerConfig(
                  listeners, hasQuorum ? voters : List.of(), brokers.contains(node)));
      config.put("node.id", String.valueOf(node.id()));
      config.put("log.dirs", logDirectory(node.id()).toString());
      config.putAll(shared);
      Files.write(configFile(node.id()), config.entrySet().stream().map(Object::toString).toList());
      List<String> command = new ArrayList<>(product.format(configFile(node.id())));
      if (hasQuorum) {
        command.addAll(List.of("--cluster-id", clusterId));
      }
      if (hasQuorum && voters.contains(node)) {
        command.addAll(List.of("--initial-controllers", initialVoters));
      }
      commands.add(() -> rig.run(command));
    }
    Tasks.all(0, commands);
  }

  String bootstrapServers() {
    return join(brokers, node -> node.address(node.clientPort()));
  }

  private static String join(List<Node> nodes, Function<Node, String> part) {
    return nodes.stream().map(part).collect(Collectors.joining(","));
  }

  private Path configFile(int id) {
    return directory.resolve(id + ".properties");
  }

  public Path logDirectory(int id) {
    return directory.resolve("data-" + id);
  }

  private Path log(int id) throws IOException {
    return rig.log(directory.getFileName() + "-node-" + id);
  }

  /** Starts all nodes, and waits until each lists all brokers. */
  public void start() throws Exception {
    start(List.of());
  }

  /** The same through a {@linkplain #launch(int, List) wrapper}. */
  public void start(List<String> wrapper) throws Exception {
    start(id -> wrapper);
  }

  /** The same with a wrapper for each node id. */
  public void start(IntFunction<List<String>> wrappers) throws Exception {
    for (Node node : voters) {
      launch(node.id(), wrappers.apply(node.id()));
    }
    if (brokers.size() < nodes.size()) {
      quorum().awaitAllVoters(); // a broker exits if its registration takes too long
      for (Node node : brokers) {
        launch(node.id(), wrappers.apply(node.id()));
      }
    }
    for (Node node : brokers) {
      await("all brokers", () -> topics().metadata(node.id(), Set.of()).brokers().size() == size());
    }
  }

  /** Starts a node's process, without waiting for the node. */
  public void launch(int id) throws IOException {
    launch(id, List.of());
  }

  /** Starts a node through {@code wrapper}, a command that replaces itself with its arguments. */
  public void launch(int id, List<String> wrapper) throws IOException {
    warmedLoads.clear();
    List<String> command = new ArrayList<>(wrapper);
    command.addAll(product.server(configFile(id), log(id)));
    running.put(id, rig.start(command, log(id)));
  }

  /** Returns what a node has logged in all its incarnations. */
  public String output(int id) throws IOException {
    return new String(Files.readAllBytes(log(id)), StandardCharsets.UTF_8);
  }

  /** Sends SIGKILL to all nodes before it waits for any, so that none reacts to another's end. */
  public void killAll() {
    running.values().forEach(Process::destroyForcibly);
    running.values().forEach(Rig::kill);
    running.clear();
  }

  /** Ends a node with SIGKILL. */
  public void kill(int id) {
    Rig.kill(process(id));
    running.remove(id);
    terminated.remove(id);
  }

  /** Sends SIGTERM, without waiting. Call {@link #kill} before the node is launched again. */
  public void terminate(int id) {
    terminated.add(id);
    process(id).destroy();
  }

  /** Shuts a node down, and waits for that. */
  public void stop(int id) throws Exception {
    terminate(id);
    await("the shutdown of node " + id, () -> !process(id).isAlive());
    kill(id);
  }

  /** Returns the sum of a Tidemark node's samples of one metric. Needs its HTTP listener. */
  public double metric(int id, String name) throws IOException {
    URL url = URI.create("http://" + node(id).address(node(id).httpPort()) + "/metrics").toURL();
    try (InputStream in = url.openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(name))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  /** Whether a running Tidemark node passes a probe. Needs its HTTP listener. */
  public boolean passes(int id, String path) throws IOException {
    URL url = URI.create("http://" + node(id).address(node(id).httpPort()) + path).toURL();
    var connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
    try {
      return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
    } catch (ConnectException e) {
      return false; // it does not listen yet
    } finally {
      connection.disconnect();
    }
  }

  /** Returns what a node's current process has written to disk. */
  public long writtenBytes(int id) throws IOException {
    return Usage.field(Path.of("/proc/" + process(id).pid(), "io"), "write_bytes:");
  }

  public void freeze(int id) throws IOException, InterruptedException {
    rig.signal(process(id), "STOP");
  }

  public void thaw(int id) throws IOException, InterruptedException {
    rig.signal(process(id), "CONT");
  }

  private Process process(int id) {
    return Objects.requireNonNull(running.get(id), "The node is not running");
  }

  /** Polls a condition and retries failed requests. Throws at once if a node has crashed. */
  public void await(String what, Callable<Boolean> condition) throws Exception {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Tasks.TIMEOUT_SECONDS);
    Exception last = null;
    while (System.nanoTime() < endNs) {
      requireAlive();
      long cpuNs = threads.getCurrentThreadCpuTime();
      try {
        if (condition.call()) {
          return;
        }
      } catch (ExecutionException e) {
        last = e;
      }
      // An expensive poll, such as one of 20,000 partitions, must leave the CPU to the brokers.
      long costMs = (threads.getCurrentThreadCpuTime() - cpuNs) / 1_000_000;
      Thread.sleep(Math.min(250, 10 + 20 * costMs));
    }
    throw new IOException(
        "Timed out after %d s waiting for %s".formatted(Tasks.TIMEOUT_SECONDS, what), last);
  }

  private void requireAlive() throws IOException {
    for (var node : running.entrySet()) {
      if (!node.getValue().isAlive() && !terminated.contains(node.getKey())) {
        throw new IOException("Node " + node.getKey() + " exited; see " + log(node.getKey()));
      }
    }
  }

  /** Returns the number of brokers. */
  public int size() {
    return brokers.size();
  }

  public Node node(int id) {
    return nodes.get(id - 1);
  }

  /** Returns the id of the node after {@code id}, in a ring. */
  public int next(int id) {
    return id % size() + 1;
  }

  public Endpoint endpoint(int id) {
    return new Endpoint(node(id).host(), node(id).clientPort(), tls);
  }

  public JavaClients clients() {
    return new JavaClients(Map.copyOf(clientConfig));
  }

  /** Clients that log in as {@code user}. Needs {@link ClusterSpec.Listeners#SCRAM}. */
  public JavaClients clientsOf(String user, String password) {
    Map<String, Object> config = new HashMap<>(clientConfig);
    config.keySet().removeIf(key -> key.startsWith("ssl.keystore."));
    config.put("bootstrap.servers", join(brokers, node -> node.address(node.loginPort())));
    config.put("security.protocol", "SASL_SSL");
    config.put("sasl.mechanism", Node.SCRAM_MECHANISM);
    config.put(
        "sasl.jaas.config",
        "%s username=\"%s\" password=\"%s\";".formatted(Node.SCRAM_MODULE, user, password));
    return new JavaClients(config);
  }

  /** Returns the shared Admin client. It may pick any broker, so avoid it while one is frozen. */
  public synchronized Admin admin() {
    if (admin == null) {
      admin = Admin.create(clients().with("retry.backoff.ms", 10).config());
    }
    return admin;
  }

  public int activeController() throws Exception {
    return admin().describeMetadataQuorum().quorumInfo().get().leaderId();
  }

  public Quorum quorum() {
    return new Quorum(this, voters);
  }

  /** Returns a group's coordinator, according to broker {@code via}. */
  public Endpoint coordinator(String group, int via) throws Exception {
    int id = coordinatorId(group, via);
    if (id < 0) {
      throw new IOException("no coordinator");
    }
    return endpoint(id);
  }

  /** Returns the id of a group's coordinator, or -1. */
  public int coordinatorId(String group, int via) throws Exception {
    var request = new FindCoordinatorRequestData().setKey(group);
    var found = Wire.call(endpoint(via), request, 3, FindCoordinatorResponseData.class);
    return found.errorCode() == 0 ? found.nodeId() : -1;
  }

  /** Moves each leadership back to its preferred replica, if that is in sync. */
  public void electPreferredLeaders() throws Exception {
    admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
  }

  public Topics topics() {
    return new Topics(this);
  }

  /** Returns the directories of a topic's replicas, including those that await deletion. */
  public List<Path> directories(Topic topic) throws IOException {
    List<Path> found = new ArrayList<>();
    for (Node node : nodes) {
      try (var matches = Files.newDirectoryStream(logDirectory(node.id()), topic.name() + "-*")) {
        matches.forEach(found::add);
      }
    }
    return found;
  }

  public Usage usage() throws IOException {
    requireAlive();
    return Usage.of(
        running.keySet().stream()
            .filter(id -> !terminated.contains(id))
            .map(id -> process(id).pid())
            .toList());
  }

  public ThreadUsage threadUsage(int id) throws IOException {
    return ThreadUsage.of(process(id).pid());
  }

  /** Returns true for the first call with this name since a node was last started. */
  public boolean needsWarmUp(String load) {
    return warmedLoads.add(load);
  }

  @Override
  public synchronized void close() {
    running.values().forEach(Rig::kill);
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    Rig.delete(directory);
  }
}
