package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemoteConfigsTest {
  private static final String SWITCH = "remote.log.storage.system.enable";

  @Test
  void kafkasSwitchWarnsOnlyWithoutABucket() {
    assertThat(BrokerConfig.parse(Map.of(SWITCH, "true")).warnings())
        .singleElement()
        .asString()
        .contains("set tidemark.remote.url=s3://BUCKET/PREFIX");
    assertThat(
            BrokerConfig.parse(Map.of(SWITCH, "true", "tidemark.remote.url", "s3://b/p"))
                .warnings())
        .isEmpty();
    assertThat(BrokerConfig.parse(Map.of(SWITCH, "false")).warnings()).isEmpty();
  }

  @Test
  void theKeysOfKafkasPluginsShareOneWarningAndTheirValuesAreNotKept() {
    BrokerConfig config =
        BrokerConfig.parse(
            Map.of(
                "remote.log.storage.manager.class.name", "io.example.Plugin",
                "remote.log.metadata.manager.listener.name", "INTERNAL",
                "rlmm.config.remote.log.metadata.common.client.security.protocol", "SASL_SSL",
                "rlmm.config.remote.log.metadata.common.client.sasl.mechanism", "PLAIN",
                "rsm.config.storage.aws.secret.access.key", "hunter2"));

    assertThat(config.warnings())
        .singleElement()
        .asString()
        .contains("loads no plugin")
        .doesNotContain("hunter2");
    assertThat(config.texts().values()).doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"url", "endpoint", "region", "credentials", "encryption"})
  void aMalformedValueFailsTheStartup(String key) {
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("tidemark.remote." + key, "a/b")))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("tidemark.remote." + key);
  }
}
