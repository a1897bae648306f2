package dev.tidemark.server.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Http;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FindingsRoutesTest {
  @Test
  void aStandaloneNodeNeedsNeitherCredentialsNorItsAdvertisedAddress(@TempDir Path directory)
      throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of(
                "log.dirs",
                directory.toString(),
                "listeners",
                "SASL_PLAINTEXT://127.0.0.1:0",
                "advertised.listeners",
                "SASL_PLAINTEXT://127.0.0.1:1",
                "sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"secret\";",
                "authorizer.class.name",
                AuthorizerConfigs.STANDARD_AUTHORIZER,
                "super.users",
                "User:admin",
                "tidemark.leader.lease",
                "off",
                "tidemark.http.listener",
                "127.0.0.1:0",
                "tidemark.http.public.metrics",
                "true"),
            true);
    try {
      String http = "http://127.0.0.1:" + broker.httpPort();
      assertThat(Http.get(http + "/metrics/findings").body())
          .contains("check=\"lease-off\"")
          .doesNotContain("no-controller", "broker-unresponsive");
      assertThat(Http.get(http + "/dashboard/api/findings").statusCode()).isEqualTo(401);
    } finally {
      broker.stop();
    }
  }
}
