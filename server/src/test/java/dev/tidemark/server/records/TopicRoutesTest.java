package dev.tidemark.server.records;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The routes for whole topics, and the quotas of all routes. */
class TopicRoutesTest extends HttpCluster {
  /** Creates a topic whose partition {@code p} is on broker {@code p + 1}. */
  private static String spread(String topic) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(topic, Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3)))
                    .configs(Map.of("max.message.bytes", "2000"))))
        .all()
        .get();
    try (var producer = producer()) {
      for (int partition = 0; partition < 3; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, "first")).get();
      }
    }
    return base(1) + "/v1/topics/" + topic;
  }

  private static KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap()), new StringSerializer(), new StringSerializer());
  }

  private static String keyed(IntFunction<String> value) {
    return IntStream.range(0, 20)
        .mapToObj(i -> "{'key':'é" + i + "','value':'" + value.apply(i) + "'}")
        .collect(Collectors.joining(",", "{'records':[", "]}"));
  }

  @Test
  void topicsAreListedInPagesAndDescribed() throws Exception {
    JsonNode topic = get(spread("z1"), 200);
    create("z2", 2);
    assertThat(topic.at("/configs/max.message.bytes").asText()).isEqualTo("2000");
    assertThat(topic.findValuesAsText("leader")).containsExactly("1", "2", "3");
    JsonNode first = get(base(1) + "/v1/topics?max-topics=1&after=z", 200);
    JsonNode last =
        get(base(1) + "/v1/topics?max-topics=1&after=" + first.get("next").asText(), 200);
    assertThat(first.findValuesAsText("name")).containsExactly("z1");
    assertThat(last.findValuesAsText("name")).containsExactly("z2");
    assertThat(last.get("next").isNull()).isTrue();
    get(base(1) + "/v1/topics/absent", 404);
  }

  @Test
  void keysReachThePartitionsThatKafkasProducerChoosesWhoeverLeadsThem() throws Exception {
    JsonNode written = postJson(spread("keys") + "/records", keyed(i -> "v"), 200);
    assertThat(written.get("partitions")).hasSize(3);
    try (var producer = producer()) {
      for (JsonNode batch : written.get("partitions")) {
        long next = batch.get("offset").asLong() + batch.get("indexes").size();
        for (JsonNode index : batch.get("indexes")) {
          var stored = producer.send(new ProducerRecord<>("keys", "é" + index, "v")).get();
          assertThat(stored.partition()).isEqualTo(batch.get("partition").asInt());
          assertThat(stored.offset()).isEqualTo(next++);
        }
      }
    }
  }

  @Test
  void aPartialWriteNamesTheRecordsThatFailed() throws Exception {
    String url = spread("partial") + "/records";
    int remote =
        postJson(url + "?acks=0", keyed(i -> "v"), 202).at("/partitions/2/indexes/0").asInt();
    JsonNode partial = postJson(url, keyed(i -> "v".repeat(i == remote ? 3_000 : 1)), 504);
    assertThat(partial.get("error").asText()).isEqualTo("PARTIAL_WRITE");
    assertThat(partial.at("/partitions/2/error").asText()).isEqualTo("MESSAGE_TOO_LARGE");
    assertThat(partial.findValues("offset")).hasSize(2);
    postJson(url, keyed(i -> "v".repeat(3_000)), 413);
  }

  @Test
  void aWriteToOnePartitionIsRedirectedAndGetsAToken() throws Exception {
    create("single", 2);
    assertThat(post(base(1) + "/v1/topics/single/records?key=k", "v", 307).get("leader").asInt())
        .isEqualTo(2);
    String token =
        post(base(2) + "/v1/topics/single/records", "v", 200).at("/partitions/0/token").asText();
    assertThat(get(records(2, "single") + "?token=" + token, 200).get("records")).hasSize(1);
    post(base(2) + "/v1/topics/created/records", "v", 404);
    post(base(1) + "/v1/topics/__consumer_offsets/records", "v", 404);
  }

  private static void quota(String key, Double value) throws Exception {
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of("client-id", "http")),
                    List.of(new ClientQuotaAlteration.Op(key, value)))))
        .all()
        .get();
    Await.until(
        "the quota",
        () ->
            BROKERS
                .get(0)
                .query(node -> node.applied().clientQuotas().isEmpty() == (value == null)));
  }

  @Test
  void aWriteOverItsQuotaIsRejectedButARedirectIsFree() throws Exception {
    String url = create("produce-quota", 1);
    quota("producer_byte_rate", 100.0);
    try {
      post(create("elsewhere", 2), "v".repeat(100_000), 307);
      post(url, "v".repeat(100_000), 200);
      HttpResponse<String> throttled = post(url, "v");
      assertThat(OpenApi.check(throttled, 429).get("message").asText())
          .contains("producer_byte_rate");
      assertThat(throttled.headers().firstValueAsLong("Retry-After").orElseThrow())
          .isBetween(900L, 1_001L);
      post(base(1) + "/v1/topics/produce-quota/records", "v", 429);
      assertThat(get(url, 200).get("records")).hasSize(1);
    } finally {
      quota("producer_byte_rate", null);
    }
  }

  @Test
  void aReadOverItsQuotaIsRejectedAndAStreamPauses() throws Exception {
    String url = create("fetch-quota", 1);
    post(url, "v".repeat(100_000), 200);
    post(url, "second", 200);
    quota("consumer_byte_rate", 100.0);
    try {
      assertThat(Http.get(url.replace("/records", "/events?duration-ms=300")).body())
          .startsWith("id: 1")
          .doesNotContain("second", "failure");
      get(url, 429);
      get(url + "?wait-ms=20", 429);
    } finally {
      quota("consumer_byte_rate", null);
    }
  }

  @Test
  void requestTimeIsCharged() throws Exception {
    quota("request_percentage", 0.000001);
    try {
      get(records(1, "input"), 200);
      get(base(1) + "/v1/topics", 429);
    } finally {
      quota("request_percentage", null);
    }
  }

  @Test
  void aFrozenLeaderHoldsUpNeitherOtherLeadersNorAWritesTimeout() throws Exception {
    String url = spread("frozen") + "/records";
    String body = keyed(i -> "v");
    int localRecords = postJson(url, body, 200).at("/partitions/0/indexes").size();
    CompletableFuture<Boolean> frozen = new CompletableFuture<>();
    CompletableFuture<Boolean> thawed = new CompletableFuture<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      var _ =
          threads.submit(
              () -> BROKERS.get(2).query(node -> frozen.complete(true) && thawed.join()));
      frozen.get();
      for (int i = 0; i < 20; i++) {
        var unusedWrite = threads.submit(() -> postJson(url + "?timeout-ms=60000", body, 200));
      }
      Await.until(
          "the local writes",
          () ->
              get(records(1, "frozen") + "?offset=latest", 200).get("highWatermark").asInt()
                  > 21 * localRecords);

      JsonNode partial =
          threads
              .submit(() -> postJson(url + "?timeout-ms=1500", body, 504))
              .get(10, TimeUnit.SECONDS);

      assertThat(partial.at("/partitions/1").has("offset")).as(partial.toString()).isTrue();
      assertThat(partial.at("/partitions/2/retriable").asBoolean()).isTrue();
    } finally {
      thawed.complete(true);
      threads.shutdown();
      assertThat(threads.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }
  }
}
