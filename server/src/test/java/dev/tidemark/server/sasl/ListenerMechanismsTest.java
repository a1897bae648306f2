package dev.tidemark.server.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.BrokerConfig;
import java.util.Map;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.image.ScramImage;
import org.apache.kafka.metadata.ScramCredentialData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ListenerMechanismsTest {
  private static final String MECHANISM = "SCRAM-SHA-256";
  private static final byte[] SALT = new byte[16];
  private static final int ITERATIONS = 4096;

  private final ScramFormatter formatter =
      new ScramFormatter(
          org.apache.kafka.common.security.scram.internals.ScramMechanism.SCRAM_SHA_256);
  private final byte[] salted = formatter.saltedPassword("secret", SALT, ITERATIONS);
  private final ClientFirstMessage hello =
      new ClientFirstMessage("n,,n=alice,r=client".getBytes(UTF_8));
  private final SaslServer server;
  private final ServerFirstMessage challenge;

  ListenerMechanismsTest() throws Exception {
    BrokerConfig config =
        BrokerConfig.parse(
            Map.of("listeners", "SASL_PLAINTEXT://:0", "sasl.enabled.mechanisms", MECHANISM));
    var keys = formatter.generateCredential(SALT, salted, ITERATIONS);
    var alice = new ScramCredentialData(SALT, keys.storedKey(), keys.serverKey(), ITERATIONS);
    var users = new ScramImage(Map.of(ScramMechanism.SCRAM_SHA_256, Map.of("alice", alice)));
    server =
        new ListenerMechanisms(
                new ListenerSaslConfig("SASL_PLAINTEXT", config.security()), () -> users)
            .newServer(MECHANISM);
    challenge = new ServerFirstMessage(server.evaluateResponse(hello.toBytes()));
  }

  /** {@code form} has %s in place of the expected nonce. */
  private ClientFinalMessage finalMessage(String form, byte[] saltedPassword) throws Exception {
    var message =
        new ClientFinalMessage("n,,".getBytes(UTF_8), form.replace("%s", challenge.nonce()));
    message.proof(formatter.clientProof(saltedPassword, hello, challenge, message));
    return message;
  }

  private void assertRefused(ClientFinalMessage message) {
    assertThatThrownBy(() -> server.evaluateResponse(message.toBytes()))
        .isInstanceOf(SaslException.class);
    assertThat(server.isComplete()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "client%s"})
  void bothFormsOfTheNonceLogInAndAreSignedAsSent(String form) throws Exception {
    ClientFinalMessage sent = finalMessage(form, salted);

    var response = new ServerFinalMessage(server.evaluateResponse(sent.toBytes()));

    assertThat(server.getAuthorizationID()).isEqualTo("alice");
    assertThat(response.serverSignature())
        .isEqualTo(formatter.serverSignature(formatter.serverKey(salted), hello, challenge, sent));
  }

  @ParameterizedTest
  @ValueSource(strings = {"other%s", "clientclient%s", "%sclient", "t%s", "client", "clientclient"})
  void noOtherNonceLogsIn(String form) throws Exception {
    assertRefused(finalMessage(form, salted));
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "client%s"})
  void aWrongPasswordIsRefused(String form) throws Exception {
    assertRefused(finalMessage(form, formatter.saltedPassword("guess", SALT, ITERATIONS)));
  }

  @Test
  void theProofOfOneFormDoesNotFitTheOther() throws Exception {
    ClientFinalMessage sent = finalMessage("client%s", salted);
    sent.proof(finalMessage("%s", salted).proof());

    assertRefused(sent);
  }

  @Test
  void aProofOfTheWrongLengthIsRefused() throws Exception {
    ClientFinalMessage sent = finalMessage("client%s", salted);
    sent.proof(new byte[3]);

    assertRefused(sent);
  }
}
