package dev.tidemark.server.node;

import static dev.tidemark.server.tls.TestCertificates.alice;
import static dev.tidemark.server.tls.TestCertificates.configs;
import static dev.tidemark.server.tls.TestCertificates.expired;
import static dev.tidemark.server.tls.TestCertificates.node;
import static dev.tidemark.server.tls.TestCertificates.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Shard;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.tls.SelfSigned;
import dev.tidemark.server.tls.TestCertificates;
import dev.tidemark.server.tls.TestEngines;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.LogLines;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes with TLS listeners, called through the network layer of Kafka's client. */
@Tag("slow")
@Tag("security")
@ParameterizedClass
@ValueSource(strings = {"boringssl", "jdk"})
class TlsListenerTest {
  @Parameter String engine;
  private static final String PASSWORD = "s3cr3t-store";

  @TempDir Path directory;
  private final String clusterId = Uuid.randomUuid().toString();
  private final LogLines log = new LogLines();
  private final List<BrokerProcess> running = new ArrayList<>();
  private final List<String> accepted = new CopyOnWriteArrayList<>();

  @BeforeEach
  void useEngine() {
    TestEngines.use(engine);
  }

  @AfterEach
  void resetEngine() {
    TestEngines.reset();
  }

  @AfterEach
  void stop() throws Exception {
    for (BrokerProcess node : running) {
      node.kill();
    }
    log.close();
    assertThat(log.with(PASSWORD)).isEmpty();
  }

  /** {@code more} has entries {@code key=value}. */
  private BrokerProcess start(Map<String, String> ssl, String... more) throws Exception {
    Map<String, String> config = new HashMap<>(ssl);
    config.put("listeners", "SSL://127.0.0.1:0");
    config.put("log.dirs", Files.createTempDirectory(directory, "node").toString());
    Arrays.stream(more).map(one -> one.split("=", 2)).forEach(one -> config.put(one[0], one[1]));
    Embedding observed =
        new Embedding() {
          @Override
          public Connection.Acceptor wrapAcceptor(Shard on, Connection.Acceptor acceptor) {
            return connection -> {
              accepted.add(
                  connection.securityProtocol() + " " + connection.tlsPrincipal().orElse("-"));
              return acceptor.onConnected(connection);
            };
          }
        };
    FormatOptions format = new FormatOptions(clusterId, FormatOptions.Voters.DEFAULT, "");
    running.add(BrokerProcess.start(config, format, observed));
    return running.get(running.size() - 1);
  }

  private static Caller client(Map<String, String> ssl) {
    Map<String, String> configs = new HashMap<>(ssl);
    configs.put("security.protocol", "SSL");
    return Caller.of(configs);
  }

  private static void ping(BrokerProcess node, Caller caller) throws IOException {
    var response = caller.call("127.0.0.1", node.port(), new ApiVersionsRequestData(), 0);
    assertThat(((ApiVersionsResponseData) response).apiKeys()).isNotEmpty();
  }

  private static void ping(BrokerProcess node, Map<String, String> ssl) throws IOException {
    try (Caller caller = client(ssl)) {
      ping(node, caller);
    }
  }

  private void awaitLine(String text) throws Exception {
    try {
      Await.until(text, () -> !log.with(text).isEmpty());
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + " in " + log.written(), e);
    }
  }

  /** Replaces the file in one step, as an operator should. */
  private Map<String, String> keyStore(String type, SelfSigned own) throws Exception {
    Path next = directory.resolve("next");
    Path file = directory.resolve("keystore");
    Map<String, String> configs = new HashMap<>();
    configs.put("ssl.keystore.type", type);
    configs.put("ssl.keystore.location", file.toString());
    if (type.equals("PEM")) {
      Files.writeString(next, own.keyStorePem());
    } else {
      DefaultSslEngineFactory pem = new DefaultSslEngineFactory();
      pem.configure(BrokerSecurityConfigs.CONFIG_DEF.parse(configs(own)));
      KeyStore store = KeyStore.getInstance(type);
      store.load(null, null);
      store.setKeyEntry(
          "node",
          pem.keystore().getKey("kafka", null),
          PASSWORD.toCharArray(),
          pem.keystore().getCertificateChain("kafka"));
      try (OutputStream out = Files.newOutputStream(next)) {
        store.store(out, PASSWORD.toCharArray());
      }
      configs.put("ssl.keystore.password", PASSWORD);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    return configs;
  }

  @ParameterizedTest
  @ValueSource(strings = {"PEM", "PKCS12", "JKS"})
  void eachKeyStoreTypeServesClients(String type) throws Exception {
    ping(start(keyStore(type, node())), configs(null, node()));

    assertThat(accepted).containsExactly("SSL -");
  }

  @Test
  void mutualTlsMapsTheSubjectAndRejectsOtherClients() throws Exception {
    BrokerProcess node =
        start(
            configs(node(), alice(), node()),
            "listener.name.ssl.ssl.client.auth=required",
            "ssl.principal.mapping.rules=RULE:^CN=(.*),OU=Sales$/$1/L");

    ping(node, configs(alice(), node()));
    Map.of(
            "sent no certificate", configs(null, node()),
            "add the CA that signed it", configs(renewed(), node()),
            "Add a rule or DEFAULT", configs(node(), node()))
        .forEach((remedy, client) -> {
          assertThatThrownBy(() -> ping(node, client)).isInstanceOf(IOException.class);
          assertThat(log.with(remedy)).as("%s in %s", remedy, log.written()).hasSize(1);
        });

    assertThat(accepted).containsExactly("SSL alice");
  }

  @Test
  void aPeersExpiredCertificateIsRejectedUnlessItIsItselfInTheTrustStore() throws Exception {
    List<SelfSigned> signed = TestCertificates.authorityAndExpired(directory);
    BrokerProcess node =
        start(configs(node(), signed.get(0), expired()), "ssl.client.auth=required");

    assertThatThrownBy(() -> ping(node, configs(signed.get(1), node())))
        .isInstanceOf(IOException.class);
    awaitLine("The peer's certificate has expired");
    assertThat(accepted).isEmpty();

    ping(node, configs(expired(), node()));
    assertThat(accepted).containsExactly("SSL CN=node");
  }

  @Test
  void aClientWithTheWrongProtocolIsNamedInTheLog() throws Exception {
    BrokerProcess secured = start(configs(node()));
    BrokerProcess plain = start(Map.of(), "listeners=PLAINTEXT://127.0.0.1:0");

    assertThatThrownBy(() -> ping(secured, Caller.PLAINTEXT)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> ping(plain, configs(null, node())))
        .hasMessageContaining("security.protocol");
    assertThatThrownBy(() -> ping(secured, configs(null, alice())))
        .hasMessageContaining("ssl.truststore.location");

    awaitLine("the peer does not speak TLS. Set security.protocol=SSL");
    awaitLine("the peer speaks TLS, but listener PLAINTEXT is PLAINTEXT");
  }

  @ParameterizedTest
  @CsvSource({
    "ssl.keystore.password=wrong, Check ssl.keystore.password",
    "ssl.key.password=wrong, ssl.key.password",
    "ssl.keystore.location=/no/such/file, '/no/such/file, which does not exist'",
    "ssl.keystore.type=PEM, PEM",
    "ssl.cipher.suites=TLS_NONSENSE, Check ssl.enabled.protocols and ssl.cipher.suites",
    "ssl.client.auth=yes, 'required, requested, none'",
    "ssl.principal.mapping.rules=CN, RULE:pattern/replacement/"
  })
  void anInvalidConfigFailsStartup(String mistake, String remedy) {
    assertThatThrownBy(() -> start(keyStore("PKCS12", node()), mistake))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(remedy)
        .hasMessageNotContaining(PASSWORD);
  }

  @Test
  void anUnusableCertificateFailsStartup() {
    SelfSigned mismatched = new SelfSigned(renewed().keyPem(), node().certificatePem());

    assertThatThrownBy(() -> start(Map.of())).hasMessageContaining("Set ssl.keystore.location");
    assertThatThrownBy(() -> start(configs(expired()))).hasMessageContaining("CN=node expired at");
    assertThatThrownBy(() -> start(configs(mismatched))).hasMessageContaining("does not belong");
    assertThatThrownBy(() -> start(configs(node(), alice()), brokerOf(1)))
        .hasMessageContaining("brokers could not connect to each other");
  }

  @Test
  void aRenewedCertificateIsUsedWithoutARestartAndABadOneIsNot() throws Exception {
    BrokerProcess node = start(keyStore("PEM", node()), "tidemark.ssl.reload.interval.ms=10");
    try (Caller connected = client(configs(null, node()))) {
      ping(node, connected);

      keyStore("PEM", expired());
      awaitLine("Renew it. The previous key store and trust store stay in use");
      keyStore("PEM", alice());
      awaitLine("ssl.allow.dn.changes");
      ping(node, configs(null, node()));
      keyStore("PEM", renewed());
      awaitLine("reloaded its key store");

      ping(node, configs(null, renewed()));
      assertThatThrownBy(() -> ping(node, configs(null, node())))
          .hasMessageContaining("TLS failed");
      ping(node, connected);
    }
  }

  private static String[] brokerOf(int controllerPort) {
    return new String[] {
      "process.roles=broker",
      "node.id=2",
      "controller.listener.names=CONTROLLER",
      "listener.security.protocol.map=SSL:SSL,CONTROLLER:SSL",
      "controller.quorum.bootstrap.servers=127.0.0.1:" + controllerPort
    };
  }

  @Test
  void aBrokerVerifiesTheControllersHostNameUnlessThatIsDisabled() throws Exception {
    int port = FreePorts.take(1).get(0);
    start(
        configs(alice(), node()),
        "process.roles=controller",
        "ssl.client.auth=required",
        "listeners=CONTROLLER://127.0.0.1:" + port,
        "controller.listener.names=CONTROLLER",
        "listener.security.protocol.map=CONTROLLER:SSL");
    Map<String, String> broker = configs(node(), node(), alice());
    broker.put("initial.broker.registration.timeout.ms", "500");

    Await.until(
        "a handshake",
        () -> {
          assertThatThrownBy(() -> start(broker, brokerOf(port))).isInstanceOf(IOException.class);
          return !log.with("The peer's certificate is for another host").isEmpty();
        });

    broker.remove("initial.broker.registration.timeout.ms");
    broker.put("listener.name.controller.ssl.endpoint.identification.algorithm", "");
    ping(start(broker, brokerOf(port)), configs(null, node()));
  }

  @Test
  void theHttpListenerServesHttpsOnly() throws Exception {
    Map<String, String> own = new HashMap<>();
    configs(node()).forEach((key, value) -> own.put("listener.name.http." + key, value));
    BrokerProcess node =
        start(
            own,
            "listeners=PLAINTEXT://127.0.0.1:0",
            "tidemark.http.listener=127.0.0.1:0",
            "tidemark.http.ssl.enable=true");
    HttpClient https =
        HttpClient.newBuilder().sslContext(TestCertificates.context(configs(null, node()))).build();
    String records = "://localhost:" + node.httpPort() + "/v1/topics/t/partitions/0/records";
    String value = "x".repeat(300_000);
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https" + records));

    var written =
        https.send(
            request.POST(HttpRequest.BodyPublishers.ofString(value)).build(),
            HttpResponse.BodyHandlers.ofString());
    var read = https.send(request.GET().build(), HttpResponse.BodyHandlers.ofString());

    assertThat(written.statusCode()).as(written.body()).isEqualTo(200);
    assertThat(read.body()).contains(value);
    assertThatThrownBy(() -> Http.get("http" + records)).isInstanceOf(IOException.class);
    awaitLine("use https://");
    assertThat(log.with("is ignored")).isEmpty();
  }
}
