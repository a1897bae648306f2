package dev.tidemark.cli.dev;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.node.BrokerRun;
import dev.tidemark.cli.node.EphemeralDirectory;
import dev.tidemark.cli.node.NodeStart;
import dev.tidemark.cli.node.RandomUuidCommand;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts several development brokers in one process, each with its own directory and port. The
 * first broker, or the first {@code --voters}, are also controllers. With three or more brokers,
 * topics get three replicas and a min ISR of 2, as in production.
 */
public final class DevCluster {
  private static final Logger LOG = LoggerFactory.getLogger(DevCluster.class);

  /** Limited because each broker needs its own threads and memory. */
  static final int MAX_BROKERS = 9;

  static final int DEFAULT_BROKERS = 3;
  private static final String CLUSTER_ID = "cluster.id";
  private static final int CONFIG_TIMEOUT_MS = 10_000;

  private DevCluster() {}

  /** Whether {@link #start} created a cluster in this directory, of any size. */
  static boolean existsIn(Path dir) {
    return Files.exists(dir.resolve(CLUSTER_ID));
  }

  /**
   * Starts the cluster. If {@code voters} is null, an existing cluster keeps its number of voters,
   * and a new cluster gets one voter.
   */
  static BrokerRun start(
      int brokers,
      @Nullable Integer voters,
      int port,
      int httpPort,
      Path dir,
      DevSecurity security,
      IntFunction<Map<String, String>> further,
      DevOverrides overrides,
      @Nullable EphemeralDirectory tempDir)
      throws CommandException {
    requireAll(brokers, dir);
    boolean isNew = !existsIn(dir);
    List<NodeStart> nodes;
    DevVoters voting;
    try {
      voting = DevVoters.of(dir, isNew, voters);
      nodes = nodes(brokers, voting, port, httpPort, dir).stream().map(security::apply).toList();
    } catch (IOException e) {
      throw BrokerRun.failed(e, true);
    }
    List<NodeStart> configured = new ArrayList<>();
    for (NodeStart node : nodes) {
      node.configs().putAll(further.apply(configured.size() + 1));
      configured.add(new NodeStart(overrides.applyTo(node.configs()), node.format()));
    }
    BrokerRun run = BrokerRun.start(configured, voting.count(), tempDir);
    if (isNew && brokers == 2 && !overrides.has(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)) {
      lowerMinIsr(run.ports().get(0), security);
    }
    return run;
  }

  /**
   * Rejects starting fewer brokers than the cluster has, which would leave partitions under min ISR
   * or offline.
   */
  private static void requireAll(int brokers, Path dir) throws CommandException {
    int before = 0;
    for (int id = 1; id <= MAX_BROKERS; id++) {
      if (Files.exists(brokerDir(dir, id).resolve(LogDirIdentity.FILE))) {
        before = id;
      }
    }
    if (brokers < before) {
      throw CommandException.failed(
          "%s holds a cluster of %d brokers and cannot be started with %d; use --brokers %d, or choose another directory with --data-dir"
              .formatted(dir, before, brokers, before));
    }
  }

  private static Path brokerDir(Path cluster, int id) {
    return cluster.resolve("broker-" + id);
  }

  /** Returns brokers 1 to {@code brokers}. The voters come first and must start first. */
  public static List<NodeStart> nodes(
      int brokers, DevVoters voters, int port, int httpPort, Path dir) throws IOException {
    String clusterId = clusterId(dir);
    List<NodeStart> nodes = new ArrayList<>();
    for (int id = 1; id <= brokers; id++) {
      Map<String, String> configs =
          nodeConfigs(
              id,
              port == 0 ? 0 : port + id - 1,
              httpPort == 0 ? 0 : httpPort + id - 1,
              voters,
              dir);
      nodes.add(new NodeStart(configs, voters.format(clusterId, id)));
    }
    return nodes;
  }

  /**
   * Reads the cluster id from its file, or creates it. It is stored because brokers that are added
   * later need it too.
   */
  private static String clusterId(Path dir) throws IOException {
    Path file = dir.resolve(CLUSTER_ID);
    try {
      if (!Files.exists(file)) {
        Files.createDirectories(dir);
        Files.writeString(file, RandomUuidCommand.next() + System.lineSeparator());
      }
      return Files.readString(file).strip();
    } catch (IOException e) {
      throw FileOperationException.of("write to", file, e);
    }
  }

  private static Map<String, String> nodeConfigs(
      int id, int port, int httpPort, DevVoters voters, Path dir) {
    Map<String, String> configs = DevRun.configs(port, httpPort, brokerDir(dir, id));
    configs.put("node.id", String.valueOf(id));
    configs.put(SupportedConfigs.TIDEMARK_SINGLE_MACHINE.name(), "true");
    configs.put("controller.listener.names", DevVoters.LISTENER);
    configs.put("controller.quorum.bootstrap.servers", voters.bootstrapServers());
    String controller = voters.addressOf(id);
    if (controller == null) {
      configs.put("process.roles", "broker");
    } else {
      String clients = configs.get("listeners");
      configs.put("listeners", clients + "," + DevVoters.LISTENER + "://" + controller);
    }
    return configs;
  }

  /** Sets min ISR to 1. With two replicas and min ISR 2, every write would need both brokers. */
  private static void lowerMinIsr(int port, DevSecurity security) {
    AlterConfigOp one =
        new AlterConfigOp(
            new ConfigEntry(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1"),
            AlterConfigOp.OpType.SET);
    try (Admin admin = Admin.create(security.adminProperties(port))) {
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(one)))
          .all()
          .get(CONFIG_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("min.insync.replicas stays 2, so acks=all needs both brokers: {}", e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
