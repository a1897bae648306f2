package dev.tidemark.server.tls;

import static dev.tidemark.server.tls.TestCertificates.alice;
import static dev.tidemark.server.tls.TestCertificates.configs;
import static dev.tidemark.server.tls.TestCertificates.context;
import static dev.tidemark.server.tls.TestCertificates.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.nio.ByteBuffer;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Provokes each error in the JDK or Kafka, so that a change of their wording fails here. */
class TlsErrorsTest {
  private static final int MAX_STEPS = 20;

  private static final class Side {
    final SSLEngine engine;
    final ByteBuffer sent = ByteBuffer.allocate(1 << 17);
    String error = "";

    Side(boolean isClient, Map<String, String> configs, String peerHost) {
      engine = context(configs).createSSLEngine(peerHost, 9092);
      engine.setUseClientMode(isClient);
    }

    /** After a failure, the next step sends the alert. */
    void step(Side peer) {
      try {
        engine.wrap(ByteBuffer.allocate(0), sent);
        receive(peer.sent);
        for (Runnable task; (task = engine.getDelegatedTask()) != null; ) {
          task.run();
        }
      } catch (SSLException e) {
        error = error.isEmpty() ? TlsErrors.ofConnection(e) : error;
      }
    }

    private void receive(ByteBuffer bytes) throws SSLException {
      try {
        engine.unwrap(bytes.flip(), ByteBuffer.allocate(1 << 16));
      } finally {
        bytes.compact();
      }
    }
  }

  private static Side client(Map<String, String> configs) {
    return new Side(true, configs, "localhost");
  }

  private static Side server(Map<String, String> configs) {
    return new Side(false, configs, "localhost");
  }

  private static void handshake(Side client, Side server) {
    for (int i = 0; i < MAX_STEPS; i++) {
      client.step(server);
      server.step(client);
    }
  }

  @Test
  void anUntrustedCertificateIsExplainedOnBothSides() {
    Side client = client(configs(null, alice()));
    Side server = server(configs(node()));

    handshake(client, server);

    assertThat(client.error).contains("is not trusted");
    assertThat(server.error).contains("The peer rejected this side's certificate");
  }

  @ParameterizedTest
  @CsvSource({"true, elsewhere.invalid", "true, 127.0.0.9", "false, localhost"})
  void aCertificateForAnotherHostIsExplained(boolean namesHosts, String dialed) {
    Side client = new Side(true, configs(null, node(), alice()), dialed);
    SSLParameters verifying = client.engine.getSSLParameters();
    verifying.setEndpointIdentificationAlgorithm("HTTPS");
    client.engine.setSSLParameters(verifying);

    handshake(client, server(configs(namesHosts ? node() : alice())));

    assertThat(client.error).contains("is for another host");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void aMissingClientCertificateIsExplained(String protocol) {
    Side server = server(configs(node(), alice()));
    server.engine.setNeedClientAuth(true);
    server.engine.setEnabledProtocols(new String[] {protocol});

    handshake(client(configs(null, node())), server);

    assertThat(server.error).contains("The client sent no certificate");
  }

  @Test
  void differentProtocolsAreExplainedOnBothSides() {
    Side client = client(configs(null, node()));
    Side server = server(configs(node()));
    client.engine.setEnabledProtocols(new String[] {"TLSv1.2"});
    server.engine.setEnabledProtocols(new String[] {"TLSv1.3"});

    handshake(client, server);

    assertThat(client.error).contains("a common entry");
    assertThat(server.error).contains("a common entry");
  }

  @Test
  void differentCipherSuitesAreExplained() {
    Side client = client(configs(null, node()));
    Side server = server(configs(node()));
    client.engine.setEnabledCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256"});
    server.engine.setEnabledCipherSuites(new String[] {"TLS_AES_256_GCM_SHA384"});

    handshake(client, server);

    assertThat(server.error).contains("a common entry");
  }

  @ParameterizedTest
  @CsvSource({
    "ssl.keystore.location, PKCS12 and JKS need ssl.keystore.password",
    "ssl.truststore.password, Check ssl.keystore.password"
  })
  void halfOfAStoresConfigsIsExplained(String key, String remedy) {
    Throwable failure = catchThrowable(() -> context(Map.of(key, "value")));

    assertThat(TlsErrors.ofLoading(failure)).contains(remedy);
  }
}
