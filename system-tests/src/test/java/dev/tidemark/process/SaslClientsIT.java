package dev.tidemark.process;

import static dev.tidemark.sasl.SaslNode.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sasl.IdentityProvider;
import dev.tidemark.sasl.SaslNode;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** librdkafka, KafkaJS and Kafka's tools as processes, against each SASL mechanism. */
@Tag("slow")
@Tag("security")
class SaslClientsIT {
  @TempDir static Path directory;
  private static IdentityProvider provider;
  private static BrokerProcess node;

  @BeforeAll
  static void start() throws Exception {
    provider = new IdentityProvider(directory);
    node = SaslNode.start(directory, provider, Map.of());
  }

  @AfterAll
  static void stop() throws Exception {
    node.stop();
    provider.close();
  }

  private static String servers() {
    return "127.0.0.1:" + node.port();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"})
  void librdkafkaWritesWhatKafkaJsReads(String mechanism) throws Exception {
    OtherClientsIT.requireClients();
    List<String> arguments =
        new ArrayList<>(
            List.of(
                mechanism,
                "produce",
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=" + mechanism));
    boolean usesToken = mechanism.equals("OAUTHBEARER");
    arguments.addAll(
        usesToken
            ? List.of(
                "sasl.oauthbearer.method=oidc",
                "sasl.oauthbearer.client.id=alice",
                "sasl.oauthbearer.client.secret=unused",
                "sasl.oauthbearer.token.endpoint.url=" + provider.url("token"))
            : List.of("sasl.username=alice", "sasl.password=" + PASSWORD));
    String secret = usesToken ? provider.token("alice") : PASSWORD;

    OtherClientsIT.run(servers(), "with_librdkafka.py", "a\nb\n", arguments.toArray(String[]::new));

    assertThat(
            OtherClientsIT.run(
                servers(),
                "with_kafkajs.cjs",
                "",
                mechanism,
                "consume",
                mechanism,
                "alice",
                secret))
        .isEqualTo("a\nb\n");
  }

  @Test
  void kcatLogsInOrGetsTheReasonForTheFailure() throws Exception {
    Needed.program("kcat");

    assertThat(kcat("PLAIN", PASSWORD).exitCode()).isZero();
    assertThat(kcat("PLAIN", "guess").err()).contains("Invalid username or password");
    assertThat(kcat("SCRAM-SHA-512", PASSWORD).exitCode()).isZero();
    assertThat(kcat("SCRAM-SHA-512", "guess").err()).contains("invalid credentials");
  }

  private static Ran kcat(String mechanism, String password) throws Exception {
    String command =
        "kcat -P -t kcat -b %s -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=%s -X sasl.username=alice -X sasl.password=%s"
            .formatted(servers(), mechanism, password);
    return Ran.of(new ProcessBuilder(command.split(" ")), "record\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"})
  void kafkaTopicsLogsIn(String mechanism) throws Exception {
    String file =
        commandConfig(
            mechanism.equals("OAUTHBEARER")
                ? SaslNode.client(node.port(), provider, "alice")
                : SaslNode.client(node.port(), mechanism, "alice", PASSWORD));
    String topic = "by-" + mechanism;
    Ran ran =
        ToolRun.of(
            "TopicCommand",
            "--bootstrap-server",
            servers(),
            "--command-config",
            file,
            "--create",
            "--topic",
            topic);
    assertThat(ran.requireSuccess().out()).contains("Created topic " + topic);
  }

  @Test
  void kafkaConfigsManagesUsersAndQuotas() throws Exception {
    configs("--alter", "--add-config", "SCRAM-SHA-256=[password=bob-secret]");
    configs("--alter", "--add-config", "consumer_byte_rate=1024");

    assertThat(configs("--describe"))
        .contains("SCRAM-SHA-256=iterations=4096", "consumer_byte_rate=1024.0");
    try (Admin bob =
        Admin.create(SaslNode.client(node.port(), "SCRAM-SHA-256", "bob", "bob-secret"))) {
      assertThat(bob.describeCluster().nodes().get()).hasSize(1);
    }
  }

  private static String commandConfig(Map<String, Object> configs) throws Exception {
    Path file = directory.resolve("client.properties");
    Properties properties = new Properties();
    properties.putAll(configs);
    try (Writer out = Files.newBufferedWriter(file)) {
      properties.store(out, null);
    }
    return file.toString();
  }

  private static String configs(String... action) throws Exception {
    String file = commandConfig(SaslNode.client(node.port(), "SCRAM-SHA-512", "alice", PASSWORD));
    List<String> arguments = new ArrayList<>(List.of(action));
    arguments.addAll(List.of("--bootstrap-server", servers(), "--command-config", file));
    arguments.addAll(List.of("--entity-type", "users", "--entity-name", "bob"));
    return KafkaTool.run("", "ConfigCommand", arguments.toArray(String[]::new)).out();
  }
}
