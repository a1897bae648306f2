package dev.tidemark.server.node;

import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.server.tls.SelfSigned;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;

/**
 * A certificate, SCRAM users and configs for a secured cluster on this machine, for development and
 * tests. All nodes share one self-signed certificate. The files are reused if they exist.
 */
public final class LocalSecurity {
  /** The super user. */
  public static final String ADMIN = "admin";

  private static final String NODES = "CN=tidemark-node";
  private static final String MECHANISM = "SCRAM-SHA-512";

  private final Path directory;
  private final Map<String, String> passwords = new LinkedHashMap<>();

  /**
   * Creates any missing files for {@link #ADMIN} and for {@code users}. The given users get no
   * ACLs.
   */
  public LocalSecurity(Path directory, List<String> users) throws IOException {
    this.directory = directory.toAbsolutePath();
    Files.createDirectories(directory);
    if (FileSystems.getDefault().supportedFileAttributeViews().contains("posix")) {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    }
    if (!Files.exists(certificate())) {
      SelfSigned node = SelfSigned.create(NODES);
      Files.writeString(directory.resolve("node.pem"), node.keyStorePem());
      Files.writeString(certificate(), node.certificatePem());
    }
    addUser(ADMIN);
    for (String user : users) {
      addUser(user);
    }
  }

  private void addUser(String user) throws IOException {
    if (!Files.exists(passwordFile(user))) {
      Files.writeString(passwordFile(user), UUID.randomUUID().toString());
    }
    passwords.put(user, Files.readString(passwordFile(user)).strip());
  }

  /** The PEM certificate that clients must trust. */
  public Path certificate() {
    return directory.resolve("ca.pem");
  }

  public Path passwordFile(String user) {
    return directory.resolve(user + ".password");
  }

  /** Adds the users to a node's format options. */
  public FormatOptions withUsers(FormatOptions format) {
    return format.withScram(
        passwords.entrySet().stream()
            .map(user ->
                "%s=[name=%s,password=%s]".formatted(MECHANISM, user.getKey(), user.getValue()))
            .toList());
  }

  /**
   * The security configs of a node. They assume that its SSL listeners serve other nodes, with
   * mutual TLS, and that its SASL_SSL listeners serve users. Brokers that call each other over
   * SASL_SSL log in as {@link #ADMIN}.
   */
  public Map<String, String> nodeConfigs() {
    Map<String, String> configs = trust();
    configs.put("ssl.keystore.type", "PEM");
    configs.put("ssl.keystore.location", directory.resolve("node.pem").toString());
    configs.put("ssl.client.auth", "required");
    configs.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    configs.put("super.users", "User:" + NODES + ";User:" + ADMIN);
    return configs;
  }

  /** The additional configs of a node that has a SASL_SSL listener. */
  public Map<String, String> saslConfigs(String listener) {
    String prefix = SecurityConfigs.prefixOf(listener) + MECHANISM.toLowerCase(Locale.ROOT);
    return Map.of(
        "sasl.enabled.mechanisms",
        MECHANISM,
        "sasl.mechanism.inter.broker.protocol",
        MECHANISM,
        SecurityConfigs.prefixOf(listener) + "ssl.client.auth",
        "none",
        prefix + ".sasl.jaas.config",
        login(ADMIN));
  }

  /** A Kafka client's configs for a SASL_SSL listener, without {@code bootstrap.servers}. */
  public Map<String, String> clientConfigs(String user) {
    Map<String, String> configs = trust();
    configs.put("security.protocol", "SASL_SSL");
    configs.put("sasl.mechanism", MECHANISM);
    configs.put("sasl.jaas.config", login(user));
    return configs;
  }

  private Map<String, String> trust() {
    Map<String, String> configs = new LinkedHashMap<>();
    configs.put("ssl.truststore.type", "PEM");
    configs.put("ssl.truststore.location", certificate().toString());
    return configs;
  }

  private String login(String user) {
    if (!passwords.containsKey(user)) {
      throw new IllegalArgumentException(
          "there is no user '%s'; the cluster has %s".formatted(user, passwords.keySet()));
    }
    return "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
        .formatted(user, passwords.get(user));
  }
}
