package dev.tidemark.server.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.BrokerConfig;
import java.util.Map;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.image.ScramImage;
import org.apache.kafka.metadata.ScramCredentialData;
import org.junit.jupiter.api.Test;

class ListenerMechanismsTest {
  private static final String MECHANISM = "SCRAM-SHA-256";

  private final SaslServer server;
  private final String nonce;

  ListenerMechanismsTest() throws SaslException {
    BrokerConfig config =
        BrokerConfig.parse(
            Map.of("listeners", "SASL_PLAINTEXT://:0", "sasl.enabled.mechanisms", MECHANISM));
    var alice = new ScramCredentialData(new byte[16], new byte[32], new byte[32], 4096);
    var users = new ScramImage(Map.of(ScramMechanism.SCRAM_SHA_256, Map.of("alice", alice)));
    server =
        new ListenerMechanisms(
                new ListenerSaslConfig("SASL_PLAINTEXT", config.security()), () -> users)
            .newServer(MECHANISM);
    byte[] challenge = server.evaluateResponse("n,,n=alice,r=client".getBytes(UTF_8));
    nonce = new ServerFirstMessage(challenge).nonce();
  }

  private void finishWith(String sentNonce) throws SaslException {
    server.evaluateResponse(
        ("c=biws,r=" + sentNonce + ",p=" + "A".repeat(43) + "=").getBytes(UTF_8));
  }

  @Test
  void aClientThatRepeatsItsOwnNonceIsAdvisedToUpgrade() {
    assertThatThrownBy(() -> finishWith("client" + nonce))
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessageContaining("librdkafka before 2.6.1");
  }

  @Test
  void aWrongPasswordIsNotBlamedOnTheNonce() {
    assertThatThrownBy(() -> finishWith(nonce))
        .isInstanceOf(SaslException.class)
        .hasMessageNotContaining("nonce");
  }
}
