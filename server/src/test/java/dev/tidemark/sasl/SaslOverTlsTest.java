package dev.tidemark.sasl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.tls.TestCertificates;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SaslOverTlsTest {
  @Test
  void thePrincipalIsTheSaslUserAndNotTheCertificate(@TempDir Path directory) throws Exception {
    Map<String, String> configs =
        new HashMap<>(TestCertificates.configs(TestCertificates.node(), TestCertificates.node()));
    configs.put("listeners", "SASL_SSL://127.0.0.1:0");
    configs.put("log.dirs", directory.toString());
    configs.put("listener.name.sasl_ssl.ssl.client.auth", "required");
    configs.put("sasl.enabled.mechanisms", "SCRAM-SHA-256");
    configs.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    configs.put("super.users", "User:alice");
    BrokerProcess node =
        BrokerProcess.start(configs, FormatOptions.DEFAULTS.withScram(SaslNode.SCRAM_USERS));
    try {
      assertThat(produce(node, SaslNode.PASSWORD)).isZero();
      assertThatThrownBy(() -> produce(node, "guess")).hasMessageContaining("invalid credentials");
    } finally {
      node.stop();
    }
  }

  private static long produce(BrokerProcess node, String password) throws Exception {
    Map<String, Object> client = SaslNode.client(node.port(), "SCRAM-SHA-256", "alice", password);
    client.putAll(TestCertificates.configs(TestCertificates.node(), TestCertificates.node()));
    client.put("security.protocol", "SASL_SSL");
    client.put("enable.idempotence", false); // which would wrap the error
    try (var producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      return producer.send(new ProducerRecord<>("t", "x".repeat(500_000))).get().offset();
    }
  }
}
