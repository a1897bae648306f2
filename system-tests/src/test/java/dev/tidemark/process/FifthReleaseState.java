package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The state that release 0.4.0 can store and earlier ones cannot: a tiered topic whose history is
 * only in the bucket, and schemas.
 *
 * @param bootstrap the address of the cluster
 * @param registry the address of its schema registry
 */
record FifthReleaseState(String bootstrap, String registry) {
  static final String TIERED = "tiered";
  static final String SCHEMAS = "_schemas";

  /** The prefix of the cluster's objects in the bucket. */
  static final String PREFIX = "history";

  private static final TopicPartition PARTITION = new TopicPartition(TIERED, 0);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long FIRST_TIMESTAMP_MS = 1_700_000_000_000L;
  private static final long SEGMENT_MS = 1_000;
  private static final String VERSIONS = "/subjects/orders-value/versions";
  private static final String ID = "{\"name\":\"id\",\"type\":\"long\"}";
  private static final String NOTE = "{\"name\":\"note\",\"type\":\"string\",\"default\":\"\"}";
  private static final String SIZE = "{\"name\":\"size\",\"type\":\"int\",\"default\":0}";

  /** The lines that give a node the bucket. {@code directory} gets the file with its keys. */
  static String config(SeaweedFs store, Path directory) throws IOException {
    Path keys = directory.resolve("bucket-keys");
    Files.writeString(keys, Files.readString(store.keyFile(SeaweedFs.KEY_ID, SeaweedFs.SECRET)));
    return """
    tidemark.remote.url=%s
    tidemark.remote.endpoint=%s
    tidemark.remote.key.file=%s
    remote.log.manager.task.interval.ms=300
    log.retention.check.interval.ms=300
    log.initial.task.delay.ms=300
    """
        .formatted(store.url(PREFIX), store.endpoint(), keys);
  }

  void write(Admin admin) throws Exception {
    var configs =
        Map.of(
            "remote.storage.enable", "true",
            "segment.ms", "" + SEGMENT_MS,
            "local.retention.bytes", "1");
    admin.createTopics(List.of(new NewTopic(TIERED, 1, (short) 3).configs(configs))).all().get();
    try (var producer = producer(Map.of("transactional.id", TIERED))) {
      producer.initTransactions();
      for (String value : List.of("aborted", "committed")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(TIERED, 0, FIRST_TIMESTAMP_MS, "key", value)).get();
        if (value.equals("aborted")) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }
    moveToBucket(admin);

    call("POST", VERSIONS, order(ID));
    call("PUT", "/config/orders-value", Map.of("compatibility", "FULL"));
    call("POST", VERSIONS, order(ID, NOTE));
  }

  /** Appends to the tiered topic until all its present records have left the leader's disk. */
  private void moveToBucket(Admin admin) throws Exception {
    long end = offset(admin, OffsetSpec.latest());
    try (var producer = producer(Map.of())) {
      Await.until(
          "a local start of " + end,
          () -> {
            producer.send(new ProducerRecord<>(TIERED, "key", "filler")).get();
            return offset(admin, OffsetSpec.earliestLocal()) >= end;
          });
    }
  }

  /** The history is read from the release's objects, and new objects continue it. */
  void assertTieringContinues(Admin admin) throws Exception {
    assertThat(offset(admin, OffsetSpec.earliestLocal())).isGreaterThanOrEqualTo(4);
    assertThat(offset(admin, OffsetSpec.forTimestamp(FIRST_TIMESTAMP_MS))).isZero();
    assertThat(read("read_uncommitted")).startsWith("aborted\ncommitted\n");

    moveToBucket(admin);
    assertThat(read("read_committed")).startsWith("committed\n").contains("new\n");
  }

  private String read(String isolation) {
    String line =
        "consume %s --from-beginning --exit-at-end --isolation-level %s"
            .formatted(TIERED, isolation);
    return CommandUnderTest.against(bootstrap, "", line).requireSuccess().out();
  }

  /** The schemas keep their ids, versions and config, and a new one gets another id. */
  void assertSchemasContinue() throws Exception {
    Await.until("the registry", () -> send("GET", VERSIONS, Map.of()).statusCode() == 200);
    assertThat(call("GET", VERSIONS, Map.of())).hasToString("[1,2]");
    assertThat(call("GET", "/schemas/ids/1", Map.of()).required("schema").asText())
        .isEqualTo(order(ID).get("schema"));
    assertThat(call("POST", VERSIONS, order(ID, NOTE)).required("id").asInt()).isEqualTo(2);
    assertThat(call("GET", "/config/orders-value", Map.of()).toString()).contains("FULL");
    assertThat(call("POST", VERSIONS, order(ID, NOTE, SIZE)).required("id").asInt())
        .isGreaterThan(2);
  }

  private static Map<String, String> order(String... fields) {
    return Map.of(
        "schema",
        "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[%s]}"
            .formatted(String.join(",", fields)));
  }

  private JsonNode call(String method, String path, Map<String, String> body) throws Exception {
    HttpResponse<String> response = send(method, path, body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JSON.readTree(response.body());
  }

  private HttpResponse<String> send(String method, String path, Map<String, String> body)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + registry + path))
            .header("Content-Type", "application/json")
            .method(
                method,
                body.isEmpty()
                    ? HttpRequest.BodyPublishers.noBody()
                    : HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)));
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private KafkaProducer<String, String> producer(Map<String, Object> more) {
    Map<String, Object> config = new HashMap<>(more);
    config.put("bootstrap.servers", bootstrap);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static long offset(Admin admin, OffsetSpec spec) throws Exception {
    return admin.listOffsets(Map.of(PARTITION, spec)).partitionResult(PARTITION).get().offset();
  }
}
