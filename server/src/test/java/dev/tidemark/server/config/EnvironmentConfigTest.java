package dev.tidemark.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class EnvironmentConfigTest {
  @Test
  void underscoresStandForDotsUnderscoresAndDashes() {
    Map<String, String> environment =
        Map.of(
            "KAFKA_NODE_ID", "2\r",
            "KAFKA_TIDEMARK_HTTP_LISTENER", "",
            "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG", "a_b=\"C\\d\";",
            "CLUSTER_ID", "x",
            "kafka_broker_rack", "y");
    assertThat(EnvironmentConfig.read(environment))
        .isEqualTo(
            Map.of(
                "node.id", "2",
                "tidemark.http.listener", "",
                "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config", "a_b=\"C\\d\";"));
  }
}
