package dev.tidemark.sasl;

import static dev.tidemark.sasl.SaslNode.PASSWORD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java client against each mechanism. Only alice may do anything. */
class SaslMechanismsTest {
  private static final String SCRAM = "SCRAM-SHA-256";
  private static final Logger OURS = Logger.getLogger("dev.tidemark");
  private static final ByteArrayOutputStream LOG = new ByteArrayOutputStream();
  private static final StreamHandler LOG_HANDLER = new StreamHandler(LOG, new SimpleFormatter());

  private static IdentityProvider provider;
  private static BrokerProcess node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    OURS.setLevel(Level.INFO);
    OURS.addHandler(LOG_HANDLER);
    provider = new IdentityProvider(directory);
    node =
        SaslNode.start(
            directory,
            provider,
            Map.of(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users", "User:alice",
                "listener.name.sasl_plaintext.plain.connections.max.reauth.ms", "1500"));
  }

  @AfterAll
  static void stop() throws Exception {
    node.stop();
    provider.close();
    OURS.removeHandler(LOG_HANDLER);
    LOG_HANDLER.flush();
    assertThat(LOG.toString(UTF_8)).contains("SCRAM-SHA").doesNotContain("s3cret");
  }

  private static Map<String, Object> alice(String mechanism) {
    return mechanism.equals("OAUTHBEARER")
        ? SaslNode.client(node.port(), provider, "alice")
        : SaslNode.client(node.port(), mechanism, "alice", PASSWORD);
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> configs) {
    return new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer());
  }

  private static void assertRejected(Map<String, Object> client, String... messages) {
    try (Admin admin = Admin.create(client)) {
      assertThatThrownBy(() -> admin.listTopics().names().get())
          .cause()
          .isInstanceOf(AuthenticationException.class)
          .hasMessageContainingAll(messages);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", SCRAM, "SCRAM-SHA-512", "OAUTHBEARER"})
  void anAuthenticatedClientIsItsUserAndSendsLargeRequests(String mechanism) throws Exception {
    try (var producer = producer(alice(mechanism))) {
      var sent = producer.send(new ProducerRecord<>(mechanism, "x".repeat(500_000)));
      assertThat(sent.get().offset()).isZero();
    }
  }

  @Test
  void aWrongPasswordAndAnUnknownUserLookTheSame() {
    for (String user : List.of("alice", "nobody")) {
      assertRejected(
          SaslNode.client(node.port(), "PLAIN", user, "other-s3cret"),
          "Invalid username or password");
      assertRejected(
          SaslNode.client(node.port(), SCRAM, user, "other-s3cret"),
          "due to invalid credentials with SASL mechanism " + SCRAM);
    }
  }

  @Test
  void unsignedAndDelegationTokensAreRejected() {
    String unsigned =
        SaslNode.jaas("OAUTHBEARER", "", "").replace(";", " unsecuredLoginStringClaim_sub=alice;");
    assertRejected(SaslNode.client(node.port(), "OAUTHBEARER", unsigned), "invalid_token");

    String delegated = SaslNode.jaas(SCRAM, "alice", PASSWORD).replace(";", " tokenauth=true;");
    assertRejected(
        SaslNode.client(node.port(), SCRAM, delegated), "Delegation tokens are not supported");
  }

  @Test
  void aScramUserLogsInFromItsCreationToItsDeletionAndSeesNoOtherUsers() throws Exception {
    Map<String, Object> bob = SaslNode.client(node.port(), SCRAM, "bob", "bob-s3cret");
    ScramMechanism mechanism = ScramMechanism.fromMechanismName(SCRAM);
    var info = new ScramCredentialInfo(mechanism, 4096);
    try (Admin admin = Admin.create(alice(SCRAM))) {
      var created = new UserScramCredentialUpsertion("bob", info, "bob-s3cret");
      admin.alterUserScramCredentials(List.of(created)).all().get();
      try (Admin asBob = Admin.create(bob)) {
        assertThatThrownBy(() -> asBob.describeUserScramCredentials().all().get())
            .hasMessageContaining("ClusterAuthorizationException");
      }

      var deleted = new UserScramCredentialDeletion("bob", mechanism);
      admin.alterUserScramCredentials(List.of(deleted)).all().get();
      assertRejected(bob, "invalid credentials");
    }
  }

  @Test
  void aProducerReauthenticates() throws Exception {
    try (var producer = producer(alice("PLAIN"))) {
      Await.until(
          "a re-authentication",
          () -> {
            producer.send(new ProducerRecord<>("renewed", "x")).get();
            return producer.metrics().entrySet().stream()
                .filter(one -> one.getKey().name().equals("successful-reauthentication-total"))
                .anyMatch(one -> (double) one.getValue().metricValue() > 0);
          });
    }
  }

  @Test
  void aLargeFrameBeforeAuthenticationClosesTheConnection() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
      new DataOutputStream(socket.getOutputStream()).writeInt((64 << 10) + 1);

      assertThat(socket.getInputStream().read()).isEqualTo(-1);
      Await.until("the reason in the log", () -> logged("sasl.server.max.receive.size"));
    }
  }

  private static boolean logged(String text) {
    LOG_HANDLER.flush();
    return LOG.toString(UTF_8).contains(text);
  }

  /** Accepting the change would let an operator believe that a user was removed. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        "listener.name.sasl_plaintext.sasl.enabled.mechanisms",
        "listener.name.sasl_plaintext.plain.connections.max.reauth.ms",
        "sasl.enabled.mechanisms",
        "connections.max.reauth.ms"
      })
  void aSaslKeyCannotBeChangedAtRunTime(String key) {
    var change = new AlterConfigOp(new ConfigEntry(key, "1"), AlterConfigOp.OpType.SET);
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    try (Admin admin = Admin.create(alice(SCRAM))) {
      assertThatThrownBy(
              () -> admin.incrementalAlterConfigs(Map.of(broker, List.of(change))).all().get())
          .cause()
          .isInstanceOf(ApiException.class)
          .hasMessageContaining(key);
    }
  }

  @Test
  void describedConfigsHoldNoPassword() throws Exception {
    try (Admin admin = Admin.create(alice(SCRAM))) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
      assertThat(admin.describeConfigs(List.of(broker)).all().get().get(broker).entries())
          .isNotEmpty()
          .noneMatch(entry -> String.valueOf(entry.value()).contains(PASSWORD));
    }
  }
}
