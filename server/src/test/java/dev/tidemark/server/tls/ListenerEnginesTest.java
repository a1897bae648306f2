package dev.tidemark.server.tls;

import static dev.tidemark.server.tls.EngineChoice.AUTO;
import static dev.tidemark.server.tls.EngineChoice.BORINGSSL;
import static dev.tidemark.server.tls.EngineChoice.JDK;
import static dev.tidemark.server.tls.TestCertificates.alice;
import static dev.tidemark.server.tls.TestCertificates.configs;
import static dev.tidemark.server.tls.TestCertificates.node;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCounted;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactorySpi;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Which engine a connection gets, and that the peers of either engine see no difference. */
class ListenerEnginesTest {
  private static final int MAX_STEPS = 20;
  private static final String TLS_12 = "ssl.enabled.protocols=TLSv1.2";
  private static final String CBC_SUITE =
      "ssl.cipher.suites=TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384";

  /** One end of a connection. */
  private static final class End {
    final EmbeddedChannel channel = new EmbeddedChannel();
    String outcome = "";
    boolean usedBoringSsl;

    End() {
      channel.freezeTime();
    }

    TlsHandshake handshake(Consumer<String> onFailure) {
      return new TlsHandshake(
          channel,
          Runnable::run,
          session -> {
            SSLEngine engine = channel.pipeline().get(SslHandler.class).engine();
            usedBoringSsl = BoringSsl.isEngine(engine);
            outcome = peerOf(session);
          },
          reason -> {
            outcome = reason;
            onFailure.accept(reason);
          });
    }

    void sendTo(End peer, int maxReadBytes) {
      channel.runPendingTasks();
      for (ByteBuf bytes; (bytes = channel.readOutbound()) != null; ) {
        while (bytes.isReadable() && peer.channel.isOpen()) {
          peer.channel.writeInbound(bytes.readBytes(Math.min(maxReadBytes, bytes.readableBytes())));
        }
        bytes.release();
      }
    }
  }

  private record Ends(End client, End server) {}

  @BeforeEach
  void needBoringSsl() {
    TestEngines.need(BORINGSSL);
  }

  private static String peerOf(SSLSession session) {
    try {
      return session.getPeerPrincipal().getName();
    } catch (SSLPeerUnverifiedException e) {
      return "anonymous";
    }
  }

  /** {@code more} has entries {@code key=value}. */
  private static ListenerEngines engines(
      EngineChoice choice, Map<String, String> configs, String... more) {
    Arrays.stream(more).map(one -> one.split("=", 2)).forEach(one -> configs.put(one[0], one[1]));
    return new TlsCredentials("SSL", TlsCredentials.parse(configs), TlsCredentials.Use.CALL, choice)
        .engines();
  }

  private static Ends connect(ListenerEngines from, ListenerEngines to) {
    return connect(from, "localhost", to);
  }

  private static Ends connect(ListenerEngines from, String host, ListenerEngines to) {
    return connect(from, host, to, Integer.MAX_VALUE);
  }

  private static Ends connect(
      ListenerEngines from, String host, ListenerEngines to, int maxReadBytes) {
    End client = new End();
    End server = new End();
    server.handshake(reason -> {}).accept(first -> to.accepting(server.channel.alloc(), first), 1);
    SSLEngine engine = from.connecting(client.channel.alloc(), host, 9092);
    client.handshake(reason -> from.onConnectFailed(engine, host, 9092, reason)).connect(engine, 1);
    for (int i = 0; i < MAX_STEPS; i++) {
      client.sendTo(server, maxReadBytes);
      server.sendTo(client, maxReadBytes);
    }
    client.channel.finishAndReleaseAll();
    server.channel.finishAndReleaseAll();
    return new Ends(client, server);
  }

  @ParameterizedTest
  @CsvSource({
    "AUTO, JDK, none, true",
    "AUTO, JDK, requested, false",
    "AUTO, JDK, required, false",
    "AUTO, AUTO, required, true",
    "BORINGSSL, JDK, required, true",
    "JDK, AUTO, required, false"
  })
  void aListenerThatAsksForCertificatesGivesBoringSslOnlyToNodes(
      EngineChoice server, EngineChoice client, String auth, boolean isBoringSsl) {
    ListenerEngines from = engines(client, configs(alice(), node()));
    ListenerEngines to = engines(server, configs(node(), alice()), "ssl.client.auth=" + auth);

    for (int i = 0; i < 2; i++) { // the second connection may resume the session
      Ends ends = connect(from, to);

      assertThat(ends.server.outcome)
          .isEqualTo(auth.equals("none") ? "anonymous" : "CN=Alice,OU=Sales");
      assertThat(ends.server.usedBoringSsl).isEqualTo(isBoringSsl);
      assertThat(ends.client.usedBoringSsl).isEqualTo(client == AUTO);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "-keyalg RSA, true",
    "-groupname secp384r1, true",
    "-groupname secp521r1, false",
    "-keyalg Ed25519, false",
    "-ext KU=digitalSignature, true",
    "-ext KU=keyCertSign, false",
    "-keyalg RSA -ext KU=keyEncipherment, false"
  })
  void nodesWithDifferentKindsOfKeysConnectInBothDirections(String options, boolean isVerifiable) {
    SelfSigned other = TestCertificates.withKey(options);
    ListenerEngines usual = engines(AUTO, configs(node(), other), "ssl.client.auth=required");
    ListenerEngines unusual = engines(AUTO, configs(other, node()), "ssl.client.auth=required");

    Ends inbound = connect(unusual, usual);
    Ends first = connect(usual, unusual);
    Ends second = connect(usual, unusual);

    assertThat(inbound.server.outcome).isEqualTo("CN=other");
    assertThat(inbound.server.usedBoringSsl).isEqualTo(isVerifiable);
    assertThat(first.client.outcome.equals("CN=other")).isEqualTo(isVerifiable);
    assertThat(second.client.outcome).isEqualTo("CN=other");
    assertThat(second.client.usedBoringSsl).isEqualTo(isVerifiable);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ssl.enabled.protocols=TLSv1.2 | the JDK's engine, because TLS 1.3 is not",
        "ssl.enabled.protocols=TLSv1.3 | BoringSSL",
        "ssl.keymanager.algorithm=PKIX | BoringSSL",
        "ssl.trustmanager.algorithm=SunX509 | BoringSSL",
        "ssl.cipher.suites=TLS_AES_256_GCM_SHA384 | the JDK's engine, because BoringSSL cannot offer",
        "ssl.cipher.suites=TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256 | BoringSSL",
        "ssl.provider=SunJSSE | the JDK's engine, because ssl.provider",
        "ssl.secure.random.implementation=DRBG | the JDK's engine, because ssl.secure.random",
        "ssl.engine.factory.class=org.apache.kafka.common.security.ssl.DefaultSslEngineFactory | the JDK's engine, because ssl.engine.factory.class"
      })
  void aConfigThatBoringSslCannotHonorKeepsTheJdksEngine(String more, String description) {
    String[] all = (more + " ssl.client.auth=required").split(" ", -1);
    ListenerEngines both = engines(BORINGSSL, configs(node(), node()), all);

    Ends ends = connect(both, both);

    assertThat(both.description()).startsWith(description);
    assertThat(List.of(ends.client.outcome, ends.server.outcome)).containsOnly("CN=node");
    assertThat(ends.server.usedBoringSsl).isEqualTo(description.equals("BoringSSL"));
  }

  @ParameterizedTest
  @CsvSource({"BORINGSSL, BORINGSSL", "BORINGSSL, JDK", "JDK, BORINGSSL"})
  void failuresHaveTheSameRemediesAsWithTheJdksEngine(EngineChoice client, EngineChoice server) {
    ListenerEngines trusting = engines(client, configs(null, node()));

    Ends untrusted = connect(trusting, engines(server, configs(alice())));
    assertThat(untrusted.client.outcome).contains("is not trusted");
    assertThat(untrusted.server.outcome).contains("rejected this side's certificate");

    assertThat(
            connect(trusting, "elsewhere.invalid", engines(server, configs(node()))).client.outcome)
        .contains("is for another host");
    assertThat(connect(trusting, "127.0.0.9", engines(server, configs(node()))).client.outcome)
        .contains("is for another host");

    Ends anonymous =
        connect(trusting, engines(server, configs(node(), alice()), "ssl.client.auth=required"));
    assertThat(anonymous.server.outcome).contains("sent no certificate");
    assertThat(anonymous.client.outcome).contains("or wants one");

    Ends newer =
        connect(
            trusting,
            engines(
                server,
                configs(node()),
                TLS_12,
                "ssl.cipher.suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"));
    assertThat(newer.server.outcome).contains("a common entry");

    Ends versions =
        connect(
            engines(client, configs(null, node()), TLS_12),
            engines(server, configs(node()), "ssl.enabled.protocols=TLSv1.3"));
    assertThat(versions.client.outcome).contains("a common entry");
    assertThat(versions.server.outcome).contains("a common entry");

    String suite = "ssl.cipher.suites=TLS_ECDHE_ECDSA_WITH_AES_";
    Ends suites =
        connect(
            engines(client, configs(null, node()), TLS_12, suite + "128_GCM_SHA256"),
            engines(server, configs(node()), TLS_12, suite + "256_GCM_SHA384"));
    assertThat(suites.server.outcome).contains("a common entry");
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "BORINGSSL"})
  void aClientWithOnlyASuiteThatBoringSslLacksConnects(EngineChoice server) {
    ListenerEngines old = engines(JDK, configs(null, node()), TLS_12, CBC_SUITE);

    assertThat(connect(old, engines(server, configs(node()))).client.outcome).isEqualTo("CN=node");
  }

  @Test
  void aPeerWithOnlyASuiteThatBoringSslLacksIsReachedByTheRetry() {
    ListenerEngines from = engines(AUTO, configs(null, node()));
    ListenerEngines old = engines(JDK, configs(node()), TLS_12, CBC_SUITE);
    connect(from, old);

    assertThat(connect(from, old).client.outcome).isEqualTo("CN=node");
  }

  @Test
  void aClientHelloThatArrivesInPiecesStillGetsBoringSsl() {
    ListenerEngines both = engines(AUTO, configs(node(), node()), "ssl.client.auth=required");

    Ends ends = connect(both, "localhost", both, 1);

    assertThat(ends.server.outcome).isEqualTo("CN=node");
    assertThat(ends.server.usedBoringSsl).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "jdk.tls.disabledAlgorithms, x25519, false",
    "jdk.tls.disabledAlgorithms, RSASSA-PSS, false",
    "jdk.tls.disabledAlgorithms, EC keySize < 384, false",
    "jdk.tls.disabledAlgorithms, include jdk.tls.alpnCharset, false",
    "jdk.tls.disabledAlgorithms, include jdk.undefined, true",
    "jdk.tls.disabledAlgorithms, 'TLSv1.2, DH keySize < 2048, TLS_RSA_*', true",
    "jdk.tls.disabledAlgorithms, ecdsa_sha1 usage HandshakeSignature, true",
    "jdk.tls.keyLimits, AES/GCM/NoPadding KeyUpdate 2^30, false"
  })
  void aSecurityPropertyThatBoringSslWouldIgnoreKeepsTheJdksEngine(
      String key, String entry, boolean isBoringSsl) {
    loadTheJdksPolicy();
    String before = Security.getProperty(key);
    Security.setProperty(key, before + ", " + entry);
    try {
      assertEngineOfBothEnds(isBoringSsl, key);
    } finally {
      Security.setProperty(key, before);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "jdk.tls.namedGroups, secp384r1",
    "jdk.tls.server.protocols, TLSv1.3",
    "jdk.tls.client.SignatureSchemes, ecdsa_secp256r1_sha256",
    "jsse.enableSNIExtension, false"
  })
  void aSystemPropertyOfTheJdksEngineKeepsThatEngine(String key, String value) {
    loadTheJdksPolicy();
    System.setProperty(key, value);
    try {
      assertEngineOfBothEnds(false, key);
    } finally {
      System.clearProperty(key);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, false", "100, true"})
  void aProviderAheadOfTheJdksOwnKeepsTheJdksEngine(int position, boolean isBoringSsl) {
    Security.insertProviderAt(new Provider("Certified", "1", "stands for FIPS") {}, position);
    try {
      assertEngineOfBothEnds(isBoringSsl, "security provider");
    } finally {
      Security.removeProvider("Certified");
    }
  }

  @Test
  void aKeyManagerOfAnotherProviderSuppliesTheCertificateWithoutAKeyStore() throws Exception {
    CheckedEngineFactory stores = new CheckedEngineFactory();
    stores.configure(TlsCredentials.parse(configs(alice())));
    KeyManager[] keys = requireNonNull(stores.keyManagers()).getKeyManagers();
    Security.addProvider(new AgentProvider(keys));
    try {
      ListenerEngines from = engines(AUTO, configs(null, node()), "ssl.keymanager.algorithm=Agent");
      ListenerEngines to = engines(AUTO, configs(node(), alice()), "ssl.client.auth=requested");

      assertThat(connect(from, to).server.outcome).isEqualTo("CN=Alice,OU=Sales");
    } finally {
      Security.removeProvider("Agent");
    }
  }

  /** Supplies keys from elsewhere than a key store, as a SPIFFE provider does. */
  private static final class AgentProvider extends Provider {
    private static final long serialVersionUID = 1;

    AgentProvider(KeyManager[] keys) {
      super("Agent", "1", "keys without a store");
      putService(
          new Service(this, "KeyManagerFactory", "Agent", "unused", null, null) {
            @Override
            public Object newInstance(Object parameter) {
              return new KeyManagerFactorySpi() {
                @Override
                protected void engineInit(KeyStore store, char[] password) {}

                @Override
                protected void engineInit(ManagerFactoryParameters parameters) {}

                @Override
                protected KeyManager[] engineGetKeyManagers() {
                  return keys;
                }
              };
            }
          });
    }
  }

  /** The JDK reads its policy once, and must not keep a test's policy for the other tests. */
  private static void loadTheJdksPolicy() {
    ListenerEngines both = engines(JDK, configs(node(), node()), "ssl.client.auth=required");
    connect(both, both);
  }

  private static void assertEngineOfBothEnds(boolean isBoringSsl, String cause) {
    ListenerEngines both = engines(BORINGSSL, configs(node(), node()));

    Ends ends = connect(both, both);

    assertThat(ends.client.outcome).isEqualTo("CN=node");
    assertThat(List.of(ends.client.usedBoringSsl, ends.server.usedBoringSsl))
        .containsOnly(isBoringSsl);
    assertThat(both.description()).contains(isBoringSsl ? "BoringSSL" : cause);
  }

  @ParameterizedTest
  @EnumSource(names = {"BORINGSSL", "JDK"})
  void aSessionDoesNotOutliveTheTrustStoreThatAcceptedIt(EngineChoice server) {
    String auth = "ssl.client.auth=required";
    ListenerEngines from = engines(JDK, configs(alice(), node()));
    assertThat(connect(from, engines(server, configs(node(), alice()), auth)).server.outcome)
        .isEqualTo("CN=Alice,OU=Sales");

    Ends ends = connect(from, engines(server, configs(node(), node()), auth));

    assertThat(ends.server.outcome).contains("sent no certificate");
  }

  @Test
  void theNativeEngineIsFreedWhenItsChannelClosesAfterAFailure() {
    End client = new End();
    SSLEngine engine =
        engines(AUTO, configs(null, node())).connecting(client.channel.alloc(), "localhost", 9092);
    client.handshake(reason -> {}).connect(engine, 1);

    client.channel.writeInbound(Unpooled.wrappedBuffer(new byte[100]));
    client.channel.finishAndReleaseAll();

    assertThat(client.outcome).contains("does not speak TLS");
    assertThat(((ReferenceCounted) engine).refCnt()).isZero();
  }

  @Test
  void aPeerThatAlsoFailsWithTheJdksEngineGetsBoringSslAgain() {
    ListenerEngines from = engines(AUTO, configs(node(), node()));
    ListenerEngines distrustful =
        engines(AUTO, configs(node(), alice()), "ssl.client.auth=required");
    connect(from, distrustful);
    connect(from, distrustful);

    assertThat(connect(from, engines(AUTO, configs(node()))).client.usedBoringSsl).isTrue();
  }

  @Test
  void theCheckOfTheHostCanBeDisabled() {
    ListenerEngines from =
        engines(AUTO, configs(null, node()), "ssl.endpoint.identification.algorithm=");

    Ends ends = connect(from, "elsewhere.invalid", engines(JDK, configs(node())));

    assertThat(ends.client.outcome).isEqualTo("CN=node");
    assertThat(ends.client.usedBoringSsl).isTrue();
  }
}
