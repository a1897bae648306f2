package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuthorizerConfigsTest {
  private static BrokerConfig with(String key, String value) {
    Map<String, String> all = new HashMap<>();
    all.put("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER);
    all.put("super.users", "User:admin");
    all.put("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
    all.put("controller.listener.names", "CONTROLLER");
    all.put(key, value);
    return BrokerConfig.parse(all);
  }

  @ParameterizedTest
  @CsvSource({
    "authorizer.class.name, kafka.security.authorizer.AclAuthorizer, StandardAuthorizer",
    "super.users, admin, User:admin",
    "super.users, 'User:a, User:b', semicolons",
    "allow.everyone.if.no.acl.found, yes, true or false",
    "early.start.listeners, PLAINTEXT, controller listeners",
    "early.start.listeners, 'CONTROLLER,OTHER', only listeners of this node"
  })
  void anInvalidValueFailsStartup(String key, String value, String remedy) {
    assertThatThrownBy(() -> with(key, value)).hasMessageContainingAll(key, remedy);
  }

  @ParameterizedTest
  @CsvSource({
    "super.users, 'User:CN=broker,O=Example; User:admin;'",
    "early.start.listeners, 'controller,PLAINTEXT'"
  })
  void valuesThatKafkaAcceptsAreAccepted(String key, String value) {
    assertThat(with(key, value).warnings()).isEmpty();
  }

  @Test
  void aControllerWithoutSuperUsersWarnsThatNoNodeCanJoin() {
    assertThat(with("super.users", "").warnings())
        .singleElement()
        .asString()
        .contains("super.users");
  }
}
