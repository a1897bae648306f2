package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProtectionsTest {
  private static final Map<String, String> SECURED =
      Map.of(
          "listeners", "OPEN://:1,CLIENT://:2,USERS://:3",
          "listener.security.protocol.map", "OPEN:PLAINTEXT,CLIENT:SSL,USERS:SASL_SSL,SSL:SSL");

  private static BrokerConfig parse(Map<String, String> base, String line) {
    Map<String, String> configs = new HashMap<>(base);
    configs.put(key(line), line.substring(line.indexOf('=') + 1));
    return BrokerConfig.parse(configs);
  }

  private static String key(String line) {
    return line.substring(0, line.indexOf('='));
  }

  private static void assertStartupFails(Map<String, String> base, String line) {
    assertThatThrownBy(() -> parse(base, line))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(key(line));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "authoriser.class.name=" + AuthorizerConfigs.STANDARD_AUTHORIZER,
        "authorizer=" + AuthorizerConfigs.STANDARD_AUTHORIZER,
        "KAFKA_CFG_AUTHORIZER_CLASS_NAME=x",
        "ssl.client.auht=required",
        "tls.client.auth=required",
        "ssl.client.authentication=required",
        "ssl.trustore.location=/ca.pem",
        "sasl.oauthbearer.expected.isuer=me",
        "listener.client.ssl.client.auth=required",
        "listener.name.clients.ssl.client.auth=required",
        "listener.name.ssl.ssl.client.auth=required",
        "listener.name.open.ssl.client.auth=required",
        "listener.name.open.plain.sasl.jaas.config=x",
        "listener.name.users.oauth.sasl.oauthbearer.expected.issuer=me",
        "listener.name.http.sasl.enabled.mechanism=PLAIN",
        "listener.name.other.max.connections=5",
        "listener.name.client.max.connections.per.ip=5",
        "listener.name.users.plain.ssl.client.auth=required",
        "listener.name.users.plain.max.connections=5",
        "listener.name.users.plain.sasl.enabled.mechanisms=SCRAM-SHA-512",
        "listener.name.users.scram-sha-512.principal.builder.class=x",
        "authorizer.name=x",
        "super.users=User:adminauthorizer.class.name=x",
        "export=KAFKA_AUTHORIZER_CLASS_NAME=x",
        "-=listener.name.client.ssl.client.auth=required",
        "max.connection=5",
        "tidemark.http.ssl.enabled=true"
      })
  void aProtectionThatWouldNotApplyFailsStartup(String line) {
    assertStartupFails(SECURED, line);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ssl.client.auth=required",
        "sasl.enabled.mechanisms=PLAIN",
        "sasl.mechanisms=PLAIN",
        "sasl.mechanism=SCRAM-SHA-512",
        "listener.name.plaintext.sasl.mechanisms=PLAIN",
        "listener=SASL_SSL://:9092",
        "listners=PLAINTEXT://127.0.0.1:9092",
        "security.protocol=SASL_SSL",
        "allow.everyone.if.no.acl.found=false"
      })
  void aPlaintextNodeDoesNotStartIfItsConfigRequiresSecurity(String line) {
    assertStartupFails(Map.of(), line);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ssl.client.auth=none",
        "ssl.client.auht=none",
        "ssl.enabled.protocols=TLSv1.2",
        "ssl.keystore.password=${unused}",
        "sasl.enabled.mechanisms=GSSAPI",
        "security.protocol=PLAINTEXT",
        "listener=PLAINTEXT://:9092",
        "authoriser.class.name=",
        "zookeeper.ssl.truststore.location=/ca.jks",
        "kafka.rest.ssl.client.auth=required",
        "confluent.metrics.reporter.security.protocol=SASL_SSL",
        "num.partition=3",
        "export=KAFKA_SSL_CLIENT_AUTH=none",
        "note=x # authorizer.class.name=x",
        "sasl.jaas.config=M required ssl.truststore.location=ca;"
      })
  void aKeyThatRequiresNoProtectionOnlyWarns(String line) {
    assertThat(parse(Map.of(), line).warnings()).singleElement().asString().contains(key(line));
  }

  @Test
  void aControllerMayShareItsFileWithBrokers() {
    Map<String, String> controller =
        Map.of(
            "process.roles", "controller",
            "listeners", "CONTROLLER://:1",
            "controller.listener.names", "CONTROLLER",
            "listener.security.protocol.map", "CONTROLLER:PLAINTEXT,USERS:SASL_SSL",
            "sasl.enabled.mechanisms", "PLAIN");

    assertThat(parse(controller, "listener.name.users.ssl.client.auth=required").warnings())
        .hasSize(2);
    assertStartupFails(controller, "listener.name.controler.ssl.client.auth=required");
  }

  @Test
  void aBrokerMayHaveAnotherListenersUsersIfAllItsOwnRequireALogin() {
    String line = "listener.name.peers.plain.sasl.jaas.config=x";
    String map = "listener.security.protocol.map";

    assertThat(
            parse(Map.of("listeners", "A://:1", map, "A:SASL_SSL,PEERS:SASL_SSL"), line).warnings())
        .hasSize(1);
    assertStartupFails(Map.of("listeners", "A://:1", map, "A:PLAINTEXT,PEERS:SASL_SSL"), line);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ssl.client.auth=required", "ssl.truststore.location=/ca", "max.connections=9"})
  void aBrokerMayHaveAnotherListenersProtectionIfAllItsOwnHaveIt(String own) {
    Map<String, String> broker =
        new HashMap<>(
            Map.of("listeners", "A://:1", "listener.security.protocol.map", "A:SSL,PEERS:SSL"));
    assertStartupFails(broker, "listener.name.peers." + own);

    broker.put("listener.name.a." + key(own), own.substring(own.indexOf('=') + 1));

    assertThat(parse(broker, "listener.name.peers." + own).nodeId()).isEqualTo(1);
    assertStartupFails(broker, "listener.name.pears." + own);
  }

  @ParameterizedTest
  @ValueSource(strings = {"${env:ANN", "${vault:a:b)", "$(env:ANN)", "$env:ANN", "{file:/a:b}"})
  void aMistypedPlaceholderDoesNotBecomeAPassword(String typed) {
    assertStartupFails(
        SECURED, "listener.name.users.plain.sasl.jaas.config=M required user_a=\"" + typed + "\";");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ssl.key.password=a$b{c:d}${e",
        "ssl.key.password=a${b}c",
        "sasl.oauthbearer.jwks.endpoint.url=file:/keys",
        "sasl.kerberos.principal.to.local.rules=RULE:[1:$1](.*)s/(?<a>.*)/${a}/"
      })
  void otherTextWithDollarsAndBracesIsKept(String line) {
    assertThat(parse(SECURED, line).warnings()).isEmpty();
  }

  @Test
  void clientAuthThatOnlySaslListenersCouldUseGetsAWarning() {
    assertThat(parse(Map.of("listeners", "SASL_SSL://:1"), "ssl.client.auth=required").warnings())
        .singleElement()
        .asString()
        .contains("listener.name.sasl_ssl.ssl.client.auth");
  }

  @Test
  void twoNamesOfOneConfigThatDisagreeAreReported() {
    assertThat(parse(Map.of("log.dirs", "/a"), "log.dir=/b").warnings()).hasSize(1);
    assertThat(parse(Map.of("node.id", "1"), "broker.id=7").warnings()).hasSize(1);
    assertThat(parse(Map.of("node.id", "1"), "broker.id=1").warnings()).isEmpty();
  }
}
