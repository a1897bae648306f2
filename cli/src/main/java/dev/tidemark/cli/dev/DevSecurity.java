package dev.tidemark.cli.dev;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.CommandText;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.node.NodeStart;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.node.LocalSecurity;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** What {@code dev --secure} adds to a development cluster: TLS, SCRAM users and ACLs. */
final class DevSecurity {
  static final DevSecurity NONE = new DevSecurity(Path.of(""), null);

  private static final String DIRECTORY = "security";
  static final String USER = "alice";
  private static final String LISTENER = "SASL_SSL";

  private final Path directory;
  private final @Nullable LocalSecurity files;

  private DevSecurity(Path directory, @Nullable LocalSecurity files) {
    this.directory = directory;
    this.files = files;
  }

  /**
   * Sets up security, or returns {@link #NONE}. An existing cluster cannot switch {@code --secure}
   * on or off, because its users and ACLs are in its metadata log.
   */
  static DevSecurity of(boolean secure, Path cluster) throws CommandException {
    Path directory = cluster.resolve(DIRECTORY);
    boolean wasSecure = Files.isDirectory(directory);
    boolean exists =
        DevCluster.existsIn(cluster) || Files.exists(cluster.resolve(LogDirIdentity.FILE));
    if (secure != wasSecure && exists) {
      throw CommandException.failed(
          "%s holds a cluster that was created %s --secure: start it the same way, or choose another directory with --data-dir"
              .formatted(cluster, wasSecure ? "with" : "without"));
    }
    try {
      return secure
          ? new DevSecurity(directory, new LocalSecurity(directory, List.of(USER)))
          : NONE;
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot create a certificate and users in " + directory + ": " + FailureText.of(e));
    }
  }

  NodeStart apply(NodeStart node) {
    if (files == null) {
      return node;
    }
    Map<String, String> nodeConfigs = new LinkedHashMap<>(node.configs());
    nodeConfigs.replaceAll((key, value) -> value.replace("PLAINTEXT://", LISTENER + "://"));
    nodeConfigs.put(
        "listener.security.protocol.map", "SASL_SSL:SASL_SSL," + DevVoters.LISTENER + ":SSL");
    nodeConfigs.putAll(files.nodeConfigs());
    nodeConfigs.putAll(files.saslConfigs(LISTENER));
    FormatOptions format = Objects.requireNonNull(node.format());
    boolean isController = nodeConfigs.getOrDefault("process.roles", "").contains("controller");
    return new NodeStart(nodeConfigs, isController ? files.withUsers(format) : format);
  }

  /** The security configs of a client that has all rights. */
  Map<String, String> adminConfigs() {
    return files == null ? Map.of() : files.clientConfigs(LocalSecurity.ADMIN);
  }

  /** With the address of a broker. */
  Properties adminProperties(int port) {
    Properties client = new Properties();
    client.putAll(adminConfigs());
    client.setProperty("bootstrap.servers", DevRun.HOST + ":" + port);
    client.setProperty("enable.metrics.push", "false");
    return client;
  }

  /**
   * Writes each user's client configs. Returns the super user's {@code --command-config} option, or
   * "" without security.
   */
  String writeClientConfigs(String bootstrapServers) throws CommandException {
    if (files == null) {
      return "";
    }
    for (String user : List.of(LocalSecurity.ADMIN, USER)) {
      Properties configs = new Properties();
      configs.putAll(files.clientConfigs(user));
      configs.put("bootstrap.servers", bootstrapServers);
      try (Writer out = Files.newBufferedWriter(configFile(user))) {
        configs.store(out, null);
      } catch (IOException e) {
        throw CommandException.failed(
            "cannot write " + configFile(user) + ": " + FailureText.of(e));
      }
    }
    return " --command-config " + CommandText.quote(configFile(LocalSecurity.ADMIN).toString());
  }

  private Path configFile(String user) {
    return directory.resolve(user + ".properties");
  }

  /** The options with which curl follows redirects and logs in. */
  String curlOptions() {
    return files == null
        ? "-L"
        : "--location-trusted -u \"%s:$(cat %s)\""
            .formatted(
                LocalSecurity.ADMIN,
                CommandText.quote(files.passwordFile(LocalSecurity.ADMIN).toString()));
  }

  void announce() {
    if (files != null) {
      System.out.printf(
          "Users:     %s is a super user, %s has no ACLs yet; their configs and passwords are in %s%n",
          LocalSecurity.ADMIN, USER, directory);
    }
  }
}
