package dev.tidemark.migration;

import dev.tidemark.differential.KafkaUnderTest;
import dev.tidemark.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.jspecify.annotations.Nullable;

/**
 * The processes of an Apache Kafka cluster, with brokers numbered from 1. Applications use the
 * listener SASL_SSL; the brokers and {@link #admin} use a plaintext one.
 */
final class KafkaCluster implements AutoCloseable {
  private final Path directory;
  private final KafkaRelease release;
  private final int size;

  /** ZooKeeper's or the controller's, then the SASL_SSL listeners', then the plaintext ones'. */
  private final List<Integer> ports;

  private final List<JavaProgram> brokers = new ArrayList<>();
  private @Nullable JavaProgram zooKeeper;
  private @Nullable Admin admin;

  /** Only a release with ZooKeeper can have several brokers. */
  KafkaCluster(Path directory, KafkaRelease release, int size) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.release = release;
    this.size = size;
    this.ports = FreePorts.take(1 + 2 * size);
  }

  /** Starts the processes without waiting until they serve. */
  void start(Map<String, String> shared) throws Exception {
    String classPath =
        release.classPath()
            + File.pathSeparator
            + Path.of(
                ZooKeeperMain.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    String main = ZooKeeperMain.class.getName();
    if (!release.usesZooKeeper()) {
      KafkaUnderTest.format(logDirectory(1), ports.get(0));
    } else if (size > 1) { // it must outlive each broker
      zooKeeper =
          new JavaProgram(
              directory.resolve("zookeeper.log"), classPath, main, writeZooKeeperConfig());
      zooKeeper.start();
    }
    for (int id = 1; id <= size; id++) {
      Path log = directory.resolve(id + ".log");
      String config = JavaProgram.writeProperties(configFile(id), configs(id, shared)).toString();
      brokers.add(
          release.usesZooKeeper() && zooKeeper == null
              ? new JavaProgram(log, classPath, main, writeZooKeeperConfig(), config)
              : new JavaProgram(log, classPath, "kafka.Kafka", config));
      broker(id).start();
    }
  }

  private String writeZooKeeperConfig() throws IOException {
    var configs =
        Map.of(
            "dataDir", directory.resolve("zookeeper").toString(),
            "clientPortAddress", "127.0.0.1",
            "clientPort", "" + ports.get(0),
            "admin.enableServer", "false",
            "forceSync", "no");
    return JavaProgram.writeProperties(directory.resolve("zookeeper.properties"), configs)
        .toString();
  }

  private Map<String, String> configs(int id, Map<String, String> shared) {
    Map<String, String> configs = new HashMap<>(shared);
    configs.put(
        "listeners", "SASL_SSL://%s,PLAINTEXT://%s".formatted(address(id), address(size + id)));
    configs.put("log.dirs", logDirectory(id).toString());
    configs.put("log.cleaner.dedupe.buffer.size", "4000000");
    configs.put("default.replication.factor", "" + size);
    configs.put("offsets.topic.replication.factor", "" + size);
    configs.put("transaction.state.log.replication.factor", "" + size);
    configs.put("transaction.state.log.min.isr", "1");
    if (release.usesZooKeeper()) {
      configs.put("broker.id", "" + id);
      configs.put("zookeeper.connect", zooKeeperAddress());
      configs.put("zookeeper.connection.timeout.ms", "90000");
      configs.put("zookeeper.session.timeout.ms", "30000");
    } else {
      configs.put("node.id", "" + id);
      configs.put("process.roles", "broker,controller");
      configs.merge("listeners", ",CONTROLLER://" + address(0), String::concat);
      configs.put(
          "listener.security.protocol.map",
          "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
      configs.put("controller.listener.names", "CONTROLLER");
      configs.put("controller.quorum.bootstrap.servers", address(0));
      // A broker that was killed can register again only after its session.
      configs.put("broker.session.timeout.ms", "4000");
      configs.put("broker.heartbeat.interval.ms", "500");
    }
    if (release == KafkaRelease.V3_9) {
      configs.put("inter.broker.protocol.version", "2.8"); // to write old formats
    }
    return configs;
  }

  private Path configFile(int id) {
    return directory.resolve(id + ".properties");
  }

  /** Adds a config that overrides an earlier one from the broker's next start on. */
  void configure(int id, String line) throws IOException {
    Files.write(configFile(id), List.of(line), StandardOpenOption.APPEND);
  }

  /** Waits until all brokers serve, and all replicas are in sync. */
  void awaitReady() throws Exception {
    for (JavaProgram broker : brokers) {
      broker.await("Kafka is ready", this::isReady);
    }
  }

  private boolean isReady() throws Exception {
    if (admin().describeCluster(new DescribeClusterOptions().timeoutMs(3_000)).nodes().get().size()
        < size) {
      return false;
    }
    var names = admin().listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return admin().describeTopics(names).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .allMatch(one -> one.leader() != null && one.isr().size() == one.replicas().size());
  }

  void createTopic(String name, int partitions, Map<String, String> configs) throws Exception {
    admin()
        .createTopics(List.of(new NewTopic(name, partitions, (short) size).configs(configs)))
        .all()
        .get();
  }

  Admin admin() {
    if (admin == null) {
      // With the default strategy, the client would spin and log until a broker listens.
      admin =
          Admin.create(
              Map.of(
                  "bootstrap.servers", plaintextBootstrap(), "metadata.recovery.strategy", "none"));
    }
    return admin;
  }

  KafkaRelease release() {
    return release;
  }

  JavaProgram broker(int id) {
    return brokers.get(id - 1);
  }

  Path logDirectory(int id) {
    return directory.resolve("data-" + id);
  }

  String bootstrap() {
    return addressesFrom(1);
  }

  String plaintextBootstrap() {
    return addressesFrom(1 + size);
  }

  String zooKeeperAddress() {
    return address(0);
  }

  private String addressesFrom(int first) {
    return IntStream.range(first, first + size)
        .mapToObj(this::address)
        .collect(Collectors.joining(","));
  }

  private String address(int index) {
    return "127.0.0.1:" + ports.get(index);
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    brokers.forEach(JavaProgram::close);
    if (zooKeeper != null) {
      zooKeeper.close();
    }
  }
}
