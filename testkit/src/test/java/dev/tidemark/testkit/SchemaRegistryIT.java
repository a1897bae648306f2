package dev.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("testkit")
class SchemaRegistryIT {
  private static final Map<String, byte[]> PAYLOADS =
      Map.of(
          "AVRO",
          new byte[] {14},
          "JSON",
          "{\"n\":7}".getBytes(UTF_8),
          "PROTOBUF",
          new byte[] {0, 8, 7});
  private static final Map<String, String> SCHEMAS =
      Map.of(
          "AVRO", "{'type':'record','name':'R','fields':[{'name':'n','type':'int'}]}",
          "JSON", "{'type':'object'}",
          "PROTOBUF",
              "import 'google/type/date.proto'; import 'confluent/meta.proto'; message M { optional int32 n = 1; }");

  /** As a serializer would. */
  private static byte[] serialize(Map<String, Object> configs, String type) throws IOException {
    var http =
        (HttpURLConnection)
            URI.create(configs.get("schema.registry.url") + "/subjects/" + type + "/versions")
                .toURL()
                .openConnection();
    if (configs.get("basic.auth.user.info") instanceof String login) {
      http.setRequestProperty(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
    http.setDoOutput(true);
    http.getOutputStream()
        .write(
            "{\"schemaType\":\"%s\",\"schema\":\"%s\"}"
                .formatted(type, SCHEMAS.get(type).replace("'", "\\\""))
                .getBytes(UTF_8));
    String id =
        new String(http.getInputStream().readAllBytes(), UTF_8)
            .replaceFirst(".*?\"id\":(\\d+).*", "$1");
    http.disconnect();
    byte[] payload = PAYLOADS.get(type);
    return ByteBuffer.allocate(5 + payload.length)
        .put((byte) 0)
        .putInt(Integer.parseInt(id))
        .put(payload)
        .array();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneUrlOutlastsKillsAndResetsAndAllFormatsAreDecoded(boolean isSecure) throws Exception {
    TidemarkClusterBuilder builder =
        TidemarkCluster.builder().brokers(3).schemaRegistry().topic("orders", 1);
    try (TidemarkCluster cluster = (isSecure ? builder.secure() : builder).start()) {
      byte[] early = serialize(cluster.clientProps(), "AVRO");
      cluster.reset();
      cluster.kill(1);
      try (var producer =
          new KafkaProducer<>(
              cluster.clientProps(), new ByteArraySerializer(), new ByteArraySerializer())) {
        for (byte[] value :
            List.of(
                early,
                serialize(cluster.clientProps(), "JSON"),
                serialize(cluster.clientProps(), "PROTOBUF"))) {
          producer.send(new ProducerRecord<>("orders", value)).get();
        }
      }

      assertThat(cluster.committedValues("orders", 0, cluster.schemaDecoder()))
          .hasSize(3)
          .containsOnly("{\"n\":7}");
    }
  }

  @Test
  void itIsOffUnlessRequested() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().brokers(1).start()) {
      assertThat(cluster.clientProps()).containsOnlyKeys("bootstrap.servers");
      assertThatThrownBy(cluster::schemaRegistryUrl).hasMessageContaining("schemaRegistry()");
    }
  }
}
