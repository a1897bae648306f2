package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecurityConfigsTest {
  private static BrokerConfig brokerWith(String key, String value) {
    return BrokerConfig.parse(
        Map.of(
            "process.roles",
            "broker",
            "controller.listener.names",
            "CONTROLLER",
            "controller.quorum.bootstrap.servers",
            "localhost:9093",
            key,
            value));
  }

  @ParameterizedTest
  @CsvSource({
    "authorizer.class.name, com.example.Authorizer",
    "create.topic.policy.class.name, java.lang.Object",
    "alter.config.policy.class.name, com.example.Policy",
    "principal.builder.class, com.example.Principals",
    "listener.name.plaintext.principal.builder.class, com.example.Principals",
    "client.quota.callback.class, com.example.Quotas"
  })
  void anUnmetSecurityRequirementFailsStartup(String key, String value) {
    assertThatThrownBy(() -> brokerWith(key, value))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll(key, "not supported");
  }

  @ParameterizedTest
  @CsvSource({
    "authorizer.class.name, ''",
    "security.inter.broker.protocol, PLAINTEXT",
    "listener.security.protocol.map, 'PLAINTEXT:PLAINTEXT,UNUSED:SSL'"
  })
  void aValueThatRequiresNoSecurityIsAccepted(String key, String value) {
    assertThat(brokerWith(key, value).warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "super.users, User:a",
    "super.users, admin",
    "ssl.client.auth, none",
    "sasl.enabled.mechanisms, GSSAPI",
    "listener.name.other.ssl.keystore.location, /keys"
  })
  void anUnusedSecurityKeyIsNotDescribedAsSet(String key, String value) {
    BrokerConfig settings = brokerWith(key, value);

    assertThat(settings.texts()).doesNotContainKey(key);
    assertThat(settings.warnings()).singleElement().asString().contains(key, "is ignored");
  }

  @Test
  void aListenersOwnKeysOverrideTheGeneralOnes() {
    SecurityConfigs security =
        BrokerConfig.parse(
                Map.of(
                    "listeners", "INNER://:9092",
                    "listener.security.protocol.map", "INNER:SSL",
                    "ssl.client.auth", "none",
                    "ssl.keystore.type", "PEM",
                    "listener.name.INNER.ssl.client.auth", "required",
                    "listener.name.outer.ssl.keystore.type", "JKS"))
            .security();

    assertThat(security.ofListener("INNER"))
        .isEqualTo(Map.of("ssl.client.auth", "required", "ssl.keystore.type", "PEM"));
  }

  @Test
  void aMisspelledTlsKeyIsReported() {
    BrokerConfig config =
        BrokerConfig.parse(Map.of("listeners", "SSL://:9092", "ssl.keystore.tpye", "PEM"));

    assertThat(config.warnings()).singleElement().asString().contains("mean ssl.keystore.type?");
  }

  @Test
  void anInterBrokerProtocolThatNoListenerHasFailsStartup() {
    assertThatThrownBy(() -> brokerWith("security.inter.broker.protocol", "SSL"))
        .hasMessageContaining("no listener has that protocol");
  }

  @Test
  void aSecuredNodeMustStateTheProtocolOfTheControllerListener() {
    assertThatThrownBy(() -> brokerWith("listeners", "SSL://:9092"))
        .hasMessageContaining("no security protocol is set for CONTROLLER");
  }

  @Test
  void aBrokerWarnsThatOnlyControllersCanForbidDeletingTopics() {
    assertThat(brokerWith("delete.topic.enable", "false").warnings())
        .singleElement()
        .asString()
        .contains("controllers");
  }
}
