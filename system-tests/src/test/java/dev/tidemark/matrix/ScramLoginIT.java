package dev.tidemark.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sasl.IdentityProvider;
import dev.tidemark.sasl.SaslNode;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Ran;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Before 2.6.1, librdkafka repeats its own nonce in the final SCRAM message. */
@Tag("slow")
@Tag("matrix")
class ScramLoginIT {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"SCRAM-SHA-256", "SCRAM-SHA-512"})
  void debiansLibrdkafkaLogsInToWriteAndRead(String mechanism) throws Exception {
    try (IdentityProvider provider = new IdentityProvider(directory)) {
      BrokerProcess node = SaslNode.start(directory, provider, Map.of());
      try {
        run(node, mechanism, "produce", "a\nb\n");

        assertThat(run(node, mechanism, "consume", "")).isEqualTo("a\nb\n");
      } finally {
        node.stop();
      }
    }
  }

  private static String run(BrokerProcess node, String mechanism, String action, String input)
      throws Exception {
    var client = Client.OLD_LIBRDKAFKA.python(Path.of("src/test/clients/with_librdkafka.py"));
    client
        .command()
        .addAll(
            List.of(
                "127.0.0.1:" + node.port(),
                "orders",
                action,
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=" + mechanism,
                "sasl.username=alice",
                "sasl.password=" + SaslNode.PASSWORD));
    return Ran.of(client, input).requireSuccess().out();
  }
}
