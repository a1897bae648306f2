package dev.tidemark.testkit.engine;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigParser;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.node.LocalSecurity;
import dev.tidemark.testkit.spi.DeclaredFile;
import dev.tidemark.testkit.spi.Engine;
import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Runs the production broker in this process. */
public final class EmbeddedEngine implements Engine {
  private final Map<Path, UnsyncedDisk> disks = new ConcurrentHashMap<>();
  private final Map<Path, LocalSecurity> secured = new ConcurrentHashMap<>();

  @Override
  public String newId() {
    return LogDirectories.newClusterId(new SecureRandomness());
  }

  /**
   * Sets the context class loader to the engine's during startup, because libraries load classes
   * through it and new threads inherit it.
   */
  @Override
  public EngineNode start(
      Map<String, String> nodeConfigs,
      String clusterId,
      String voters,
      int awaitedBrokers,
      BiConsumer<String, String> onInitProducer)
      throws IOException, InterruptedException {
    FormatOptions format =
        new FormatOptions(
            clusterId,
            voters.isEmpty() ? FormatOptions.Voters.DEFAULT : FormatOptions.Voters.LISTED,
            voters);
    LocalSecurity security =
        secured.get(
            Path.of(nodeConfigs.getOrDefault("ssl.truststore.location", "")).resolveSibling(""));
    if (security != null && nodeConfigs.getOrDefault("process.roles", "").contains("controller")) {
      format = security.withUsers(format);
    }
    NodeHooks hooks =
        new NodeHooks(
            Integer.parseInt(nodeConfigs.getOrDefault("node.id", "0")),
            controllerPorts(nodeConfigs),
            disk(Path.of(nodeConfigs.get("log.dirs"))),
            onInitProducer);
    Thread caller = Thread.currentThread();
    ClassLoader before = caller.getContextClassLoader();
    caller.setContextClassLoader(EmbeddedEngine.class.getClassLoader());
    try {
      return new EmbeddedNode(
          BrokerProcess.startWithoutClients(nodeConfigs, format, hooks)
              .admitClients(awaitedBrokers),
          hooks);
    } catch (InvalidConfigException e) { // that class is not visible to tests
      throw new IllegalArgumentException(e.getMessage(), e);
    } finally {
      caller.setContextClassLoader(before);
    }
  }

  @Override
  public Map<String, String> secure(Path directory, List<String> users, List<String> listeners)
      throws IOException {
    LocalSecurity security = new LocalSecurity(directory, users);
    secured.put(directory.toAbsolutePath(), security);
    Map<String, String> configs = security.nodeConfigs();
    listeners.forEach(listener -> configs.putAll(security.saslConfigs(listener)));
    return configs;
  }

  @Override
  public Map<String, String> clientConfigs(Path directory, String user) {
    return requireNonNull(secured.get(directory.toAbsolutePath()), "the cluster is closed")
        .clientConfigs(user);
  }

  @Override
  public DeclaredFile readDeclared(Path file) {
    return EmbeddedFile.read(file);
  }

  @Override
  public List<String> unknownKeys(Map<String, String> nodeConfigs) {
    Thread caller = Thread.currentThread();
    ClassLoader before = caller.getContextClassLoader();
    caller.setContextClassLoader(EmbeddedEngine.class.getClassLoader());
    try {
      return BrokerConfig.parse(nodeConfigs).warnings().stream()
          .filter(ConfigParser.parse(nodeConfigs).unknownKeys()::containsValue)
          .toList();
    } finally {
      caller.setContextClassLoader(before);
    }
  }

  private static Set<Integer> controllerPorts(Map<String, String> nodeConfigs) {
    String controllers = nodeConfigs.getOrDefault("controller.quorum.bootstrap.servers", "");
    return Arrays.stream(controllers.split(","))
        .filter(address -> !address.isEmpty())
        .map(address -> Integer.valueOf(address.substring(address.lastIndexOf(':') + 1)))
        .collect(Collectors.toUnmodifiableSet());
  }

  private UnsyncedDisk disk(Path dir) {
    return disks.computeIfAbsent(dir, UnsyncedDisk::new);
  }

  @Override
  public void losePower(Path dir) throws IOException {
    disk(dir).losePower();
  }

  @Override
  public void delete(Path dir) throws IOException {
    disks.keySet().removeIf(disk -> disk.startsWith(dir));
    secured.keySet().removeIf(directory -> directory.startsWith(dir.toAbsolutePath()));
    FileDirectory.deleteAll(dir);
  }

  @Override
  public Map<String, String> registryConfigs(String url, Map<String, String> clientConfigs) {
    return EmbeddedSchemas.configs(url, clientConfigs);
  }

  @Override
  public Function<byte[], String> schemaDecoder(Map<String, String> configs) {
    return EmbeddedSchemas.decoder(configs);
  }
}
