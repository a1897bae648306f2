package dev.tidemark.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.server.call.Caller;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** A cluster of combined broker and controller nodes, each in its own process. */
public final class NodeCluster implements AutoCloseable {

  private final List<NodeUnderTest> nodes;
  private final NodeNetwork network;
  private final @Nullable TestSecurity security;
  private final Admin admin;

  private NodeCluster(
      List<NodeUnderTest> nodes, NodeNetwork network, @Nullable TestSecurity security) {
    this.nodes = nodes;
    this.network = network;
    this.security = security;
    Map<String, Object> configs = new HashMap<>(connection(TestSecurity.ADMIN));
    configs.putAll(Map.of("request.timeout.ms", 3000, "default.api.timeout.ms", 10_000));
    this.admin = Admin.create(configs);
  }

  /**
   * Three nodes with {@link LeakDetection}, and with {@link #links} where possible.
   *
   * @param secured adds TLS, SCRAM and an authorizer
   */
  public static NodeCluster startForFaults(boolean secured, String more) throws Exception {
    TestSecurity security = secured ? TestSecurity.create() : null;
    NodeNetwork network = LinkedNetwork.isPossible() ? new LinkedNetwork(3) : new DirectNetwork(3);
    String config = secured ? security.nodeConfigs() + more : more;
    List<NodeUnderTest> nodes = format(3, network, config, Installation.get(), security);
    nodes.forEach(node -> node.addJvmOptions(LeakDetection.JVM_OPTIONS));
    return startFormatted(nodes, network, security);
  }

  /** Up to three nodes with TLS, SCRAM and an authorizer, and additional lines in their configs. */
  public static NodeCluster startSecured(int count, TestSecurity security, String more)
      throws Exception {
    NodeNetwork network = new DirectNetwork(count);
    List<NodeUnderTest> nodes =
        format(count, network, security.nodeConfigs() + more, Installation.get(), security);
    return startFormatted(nodes, network, security);
  }

  /** A client's addresses and, for a secured cluster, its trust store and that user's login. */
  public Map<String, String> connection(String user) {
    return security == null
        ? Map.of("bootstrap.servers", bootstrap())
        : security.clientConfigs(bootstrap(), user);
  }

  /** Formats and starts this many nodes, and waits until all are ready. */
  public static NodeCluster start(int count) throws Exception {
    return start(count, "");
  }

  /** Starts a cluster with additional lines in each server.properties. */
  public static NodeCluster start(int count, String more) throws Exception {
    return start(count, new DirectNetwork(count), more);
  }

  /** Starts a cluster whose {@link #links} can be cut. */
  public static NodeCluster startLinked(int count) throws Exception {
    return startLinked(count, "");
  }

  /** Starts a linked cluster with additional lines in each server.properties. */
  public static NodeCluster startLinked(int count, String more) throws Exception {
    return start(count, new LinkedNetwork(count), more);
  }

  /** Starts the nodes from another distribution than the current one. */
  public static NodeCluster start(int count, String more, Installation installation)
      throws Exception {
    return start(count, new DirectNetwork(count), more, installation);
  }

  private static NodeCluster start(int count, NodeNetwork network, String more) throws Exception {
    return start(count, network, more, Installation.get());
  }

  static NodeCluster start(int count, NodeNetwork network, String more, Installation installation)
      throws Exception {
    return startFormatted(format(count, network, more, installation, null), network, null);
  }

  private static List<NodeUnderTest> format(
      int count,
      NodeNetwork network,
      String more,
      Installation installation,
      @Nullable TestSecurity security)
      throws Exception {
    return format(newNodes(count, network, more), network, installation, security);
  }

  private static List<NodeUnderTest> newNodes(int count, NodeNetwork network, String more)
      throws Exception {
    List<NodeUnderTest> nodes = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      nodes.add(
          new NodeUnderTest(id, Installation.get().newDirectory("node-" + id), network, more));
    }
    return nodes;
  }

  private static List<NodeUnderTest> format(
      List<NodeUnderTest> nodes,
      NodeNetwork network,
      Installation installation,
      @Nullable TestSecurity security)
      throws Exception {
    List<String> controllers = new ArrayList<>();
    for (int id = 1; id <= nodes.size(); id++) {
      controllers.add("%d@%s:%s".formatted(id, network.controller(id), Uuid.randomUuid()));
    }
    String clusterId = Uuid.randomUuid().toString();
    List<Callable<Boolean>> formats = new ArrayList<>();
    for (NodeUnderTest node : nodes) {
      node.install(installation);
      List<String> options =
          new ArrayList<>(
              List.of(
                  "--cluster-id",
                  clusterId,
                  "--initial-controllers",
                  String.join(",", controllers)));
      if (security != null) {
        options.addAll(
            List.of(
                "--add-scram",
                TestSecurity.scramOption(TestSecurity.ADMIN),
                "--add-scram",
                TestSecurity.scramOption(TestSecurity.USER)));
      }
      formats.add(() -> {
        node.format(options);
        return true;
      });
    }
    Together.call(formats);
    return nodes;
  }

  /** Starts empty nodes, which form a cluster by their addresses. */
  static NodeCluster form(int count, NodeNetwork network, String more, Installation installation)
      throws Exception {

    List<NodeUnderTest> nodes =
        newNodes(
            count,
            network,
            "controller.quorum.bootstrap.servers=\ntidemark.form=%s\n"
                    .formatted(network.controllers(count))
                + more);
    nodes.forEach(node -> node.install(installation));
    return startFormatted(nodes, network, null);
  }

  /** Starts nodes whose log directories are each a {@link LoopVolume}. */
  static NodeCluster startOnVolumes(int count, LoopVolume.FileSystem type, String more)
      throws Exception {
    NodeNetwork network = new DirectNetwork(count);
    List<NodeUnderTest> nodes = newNodes(count, network, more);
    for (NodeUnderTest node : nodes) {
      node.mount(type);
    }
    return startFormatted(format(nodes, network, Installation.get(), null), network, null);
  }

  /** Starts nodes that find each other by controller.quorum.voters alone. */
  static NodeCluster startWithStaticVoters(int count) throws Exception {
    NodeNetwork network = new DirectNetwork(count);
    String voters =
        IntStream.rangeClosed(1, count)
            .mapToObj(id -> id + "@" + network.controller(id))
            .collect(Collectors.joining(","));
    String config = "controller.quorum.bootstrap.servers=\ncontroller.quorum.voters=" + voters;
    String clusterId = Uuid.randomUuid().toString();
    List<NodeUnderTest> nodes = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      NodeUnderTest node =
          new NodeUnderTest(id, Installation.get().newDirectory("node-" + id), network, config);
      node.formatWith(clusterId).requireSuccess();
      nodes.add(node);
    }
    return startFormatted(nodes, network, null);
  }

  private static NodeCluster startFormatted(
      List<NodeUnderTest> nodes, NodeNetwork network, @Nullable TestSecurity security)
      throws Exception {
    NodeCluster cluster = new NodeCluster(nodes, network, security);
    try {
      cluster.startNodes(nodes);
      return cluster;
    } catch (Throwable e) {
      cluster.close();
      throw e;
    }
  }

  /** Starts the nodes together, and waits until all are ready. */
  void startNodes(List<NodeUnderTest> stopped) throws Exception {
    for (NodeUnderTest node : stopped) {
      node.start();
    }
    for (NodeUnderTest node : stopped) {
      node.awaitReady();
    }
  }

  /** Kills all nodes. They are suspended first, so that none sees another die. */
  void killTogether() throws Exception {
    ProcessBuilder suspend = new ProcessBuilder("kill", "-STOP");
    nodes.forEach(node -> suspend.command().add("" + node.pid()));
    Ran.of(suspend, "").requireSuccess();
    for (NodeUnderTest node : nodes) {
      node.kill();
    }
  }

  /** Cuts the power of all volumes and, if {@code reboots}, of the machines too. */
  void cutPower(boolean reboots) throws Exception {
    killTogether();
    for (NodeUnderTest node : nodes) {
      node.volume().losePageCache();
      if (reboots) {
        node.volume().changeBootId();
      }
    }
  }

  public List<NodeUnderTest> nodes() {
    return nodes;
  }

  /** The network between the nodes. The cluster must have been started with links. */
  public LinkedNetwork links() {
    if (network instanceof LinkedNetwork linked) {
      return linked;
    }
    throw new IllegalStateException("the nodes of this cluster have nothing between them");
  }

  public NodeUnderTest node(int id) {
    return nodes.get(id - 1);
  }

  public Admin admin() {
    return admin;
  }

  /** The controller addresses of all nodes. */
  public String controllers() {
    return nodes.stream()
        .map(node -> network.controller(node.id()))
        .collect(Collectors.joining(","));
  }

  public String bootstrap() {
    return nodes.stream().map(NodeUnderTest::bootstrap).collect(Collectors.joining(","));
  }

  /** Runs {@code bin/tidemark} with these arguments and the cluster's addresses. */
  public Ran run(String... command) throws Exception {
    List<String> words = new ArrayList<>(List.of(command));
    words.addAll(List.of("--bootstrap-server", bootstrap()));
    awaitMetadata();
    Ran ran = Ran.of(Installation.get().command(Map.of(), words.toArray(String[]::new)), "");
    awaitMetadata();
    return ran;
  }

  /** Lets every broker that can catch up apply the changes that are acknowledged so far. */
  public void awaitMetadata() {
    if (!(network instanceof LinkedNetwork linked && linked.hasCuts())) {
      try (Caller caller = Caller.of(connection(TestSecurity.ADMIN))) {
        MetadataPropagation.await(
            caller,
            nodes.stream()
                .filter(NodeUnderTest::isResponsive)
                .map(NodeUnderTest::bootstrap)
                .toList());
      }
    }
  }

  /** Returns a command's output with {@code --format json}. The command must succeed. */
  JsonNode json(String... command) throws Exception {
    List<String> words = new ArrayList<>(List.of(command));
    words.addAll(List.of("--format", "json"));
    Ran ran = run(words.toArray(String[]::new)).requireSuccess();
    return new ObjectMapper().readTree(ran.out());
  }

  /** Waits until all nodes serve as brokers. */
  public void awaitBrokers() throws Exception {
    await("all brokers", () -> admin.describeCluster().nodes().get().size() == nodes.size());
  }

  /** Waits until every replica of the topic is in sync. */
  public void awaitInSync(String topic) throws Exception {
    await(
        "all in-sync replicas of " + topic,
        () -> describe(topic).partitions().stream().allMatch(NodeCluster::isComplete));
  }

  /** Waits until every replica is in sync, including those of internal topics. */
  public void awaitAllInSync() throws Exception {
    await(
        "full ISRs",
        () -> {
          var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
          return admin.describeTopics(names).allTopicNames().get().values().stream()
              .flatMap(topic -> topic.partitions().stream())
              .allMatch(NodeCluster::isComplete);
        });
  }

  /** Writes one record with {@code acks=all}. */
  public void produce(String topic, String value) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            new HashMap<String, Object>(connection(TestSecurity.ADMIN)),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  /** Waits until that node leads partition 0 of the topic. */
  void awaitLeader(String topic, int id) throws Exception {
    await(
        "leader " + id + " of " + topic,
        () -> {
          Node leader = describe(topic).partitions().get(0).leader();
          return leader != null && leader.id() == id;
        });
  }

  static boolean isComplete(TopicPartitionInfo partition) {
    return partition.leader() != null && partition.isr().size() == partition.replicas().size();
  }

  public TopicDescription describe(String topic) throws Exception {
    return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
  }

  /** Waits until the condition holds, and then until all brokers have applied the same metadata. */
  void await(String what, Callable<Boolean> condition) throws Exception {
    try {
      Await.until(what, condition);
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + logs(), e);
    }
    awaitMetadata();
  }

  /** The output of all nodes. */
  public String logs() throws IOException {
    StringBuilder all = new StringBuilder();
    for (NodeUnderTest node : nodes) {
      all.append("\n--- node ").append(node.id()).append('\n').append(node.log());
    }
    return all.toString();
  }

  /** Shuts the nodes down cleanly, one after the other, so that their files can be inspected. */
  public void stopAll() throws Exception {
    for (NodeUnderTest node : nodes) {
      node.stop();
    }
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    for (NodeUnderTest node : nodes) {
      try {
        node.releaseVolume(); // first, since a process that waits for a frozen one cannot die
        node.kill();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    network.close();
  }

  /** Runs a command line in this process, which is quicker than {@link #run}. */
  public CommandUnderTest command(String line) {
    awaitMetadata();
    CommandUnderTest command = commandAt(bootstrap(), line);
    awaitMetadata();
    return command;
  }

  private CommandUnderTest commandAt(String servers, String line) {
    List<String> words = new ArrayList<>(List.of(line.split(" ")));
    words.addAll(List.of("--bootstrap-server", servers));
    if (security != null) {
      words.add("--command-config=" + security.adminFile());
    }
    return CommandUnderTest.run(InputStream.nullInputStream(), words.toArray(String[]::new));
  }

  /** Creates a topic of one partition, and waits until every node knows it. */
  void createTopic(String name, List<Integer> replicas, Map<String, String> configs)
      throws Exception {
    admin
        .createTopics(List.of(new NewTopic(name, Map.of(0, replicas)).configs(configs)))
        .all()
        .get();
    for (NodeUnderTest node : nodes) {
      await(name, () -> commandAt(node.bootstrap(), "contract " + name).exitCode() == 0);
    }
  }
}
