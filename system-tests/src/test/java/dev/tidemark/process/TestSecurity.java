package dev.tidemark.process;

import dev.tidemark.server.tls.SelfSigned;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;

/**
 * Certificates for three node processes, which trust each other's, and logins for SCRAM users.
 *
 * @param directory has {@code ca.pem} and {@code node-N.pem}
 */
public record TestSecurity(Path directory) {
  public static final String ADMIN = "admin";

  /** Has only the ACLs that a test gives it. */
  public static final String USER = "app";

  public static TestSecurity create() throws IOException {
    Path directory = Installation.get().newDirectory("certificates");
    StringBuilder trusted = new StringBuilder();
    for (int id = 1; id <= 3; id++) {
      SelfSigned node = SelfSigned.create("CN=node-" + id, "node" + id);
      Files.writeString(directory.resolve("node-" + id + ".pem"), node.keyStorePem());
      trusted.append(node.certificatePem());
    }
    Files.writeString(directory.resolve("ca.pem"), trusted);
    return new TestSecurity(directory);
  }

  public static String password(String user) {
    return user + "-secret";
  }

  private static String login(String user) {
    return "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
        .formatted(user, password(user));
  }

  static String scramOption(String user) {
    return "SCRAM-SHA-512=[name=%s,password=%s]".formatted(user, password(user));
  }

  /**
   * Secures the listeners of any {@link NodeNetwork}: SCRAM for brokers, mutual TLS for
   * controllers.
   */
  String nodeConfigs() {
    return """
    listener.security.protocol.map=PLAINTEXT:SASL_SSL,PEERS:SASL_SSL,CONTROLLER:SSL
    security.inter.broker.protocol=SASL_SSL
    ssl.keystore.type=PEM
    ssl.keystore.location=%1$s/node-{id}.pem
    ssl.truststore.type=PEM
    ssl.truststore.location=%1$s/ca.pem
    listener.name.controller.ssl.client.auth=required
    tidemark.http.ssl.enable=true
    sasl.enabled.mechanisms=SCRAM-SHA-512
    sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
    listener.name.plaintext.scram-sha-512.sasl.jaas.config=%2$s
    listener.name.plaintext.sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN
    listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_app="%3$s";
    listener.name.peers.scram-sha-512.sasl.jaas.config=%2$s
    authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
    super.users=User:CN=node-1;User:CN=node-2;User:CN=node-3;User:admin
    """
        .formatted(directory, login(ADMIN), password(USER));
  }

  public Map<String, String> clientConfigs(String bootstrap, String user) {
    return Map.of(
        "bootstrap.servers",
        bootstrap,
        "security.protocol",
        "SASL_SSL",
        "ssl.truststore.type",
        "PEM",
        "ssl.truststore.location",
        directory.resolve("ca.pem").toString(),
        "sasl.mechanism",
        "SCRAM-SHA-512",
        "sasl.jaas.config",
        login(user));
  }

  /** A file for --command-config. */
  Path adminFile() {
    Properties configs = new Properties();
    configs.putAll(clientConfigs("", "admin"));
    configs.remove("bootstrap.servers");
    Path file = directory.resolve("admin.properties");
    try (var out = Files.newBufferedWriter(file)) {
      configs.store(out, null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return file;
  }
}
