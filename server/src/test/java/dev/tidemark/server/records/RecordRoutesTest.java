package dev.tidemark.server.records;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.client.FenceTopic;
import dev.tidemark.client.Token;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads, writes and fences. */
class RecordRoutesTest extends HttpCluster {
  @Test
  void textBinaryHeadersAndTombstonesRoundTrip() throws Exception {
    String url = create("content", 1);
    assertThat(get(url, 200).get("token").isNull()).isTrue();
    post(url + "?key=a;b%26%C3%A9", "\"tide\"\n🌊", 200);
    JsonNode written =
        postJson(
            url,
            "{'records':[{'keyBase64':'AAE=','valueBase64':'/w==','timestamp':7,'headers':[{'key':'h','value':''}]},{'value':null}]}",
            200);
    assertThat(written.get("offset").asLong()).isEqualTo(1);

    JsonNode read = get(url, 200);
    assertThat(read.get("token")).isEqualTo(written.get("token"));
    assertThat(read.at("/records/0/key").asText()).isEqualTo("a;b&é");
    assertThat(read.at("/records/0/value").asText()).isEqualTo("\"tide\"\n🌊");
    assertThat(read.at("/records/1").toString().replace('"', '\''))
        .isEqualTo(
            "{'offset':1,'leaderEpoch':0,'timestamp':7,'keyBase64':'AAE=','valueBase64':'/w==','headers':[{'key':'h','value':''}]}");
    assertThat(read.at("/records/2/value").isNull()).isTrue();
    assertThat(get(url + "?encoding=base64", 200).at("/records/0/keyBase64").asText())
        .isEqualTo("YTtiJsOp");
    assertThat(post(url + "?acks=0", "x", 202).has("token")).isFalse();
  }

  @Test
  void aPageMayStartAndEndInsideABatch() throws Exception {
    String url = create("pages", 1);
    postJson(url, "{'records':[{'value':'a'},{'value':'b'},{'value':'c'}]}", 200);
    JsonNode page = get(url + "?offset=1&max-records=1", 200);
    assertThat(page.findValuesAsText("value")).containsExactly("b");
    assertThat(page.get("nextOffset").asLong()).isEqualTo(2);
    assertThat(Token.parse(page.get("token").asText()).offset()).isEqualTo(1);
    get(url + "?offset=4", 416);
  }

  @Test
  void aHeldFollowerIsStaleOnlyForEventualReadsAndRedirectsTheRest() throws Exception {
    String leader = create("stale", 1, 2);
    String follower = records(2, "stale");
    post(leader, "old", 200);
    Await.until(
        "a linearizable read at the follower",
        () -> Http.get(follower + "?consistency=linearizable").statusCode() == 200);
    BROKERS
        .get(1)
        .query(node -> {
          ((PartitionFollower) node.replica("stale", 0)).hold(FetchHold.HELD);
          return true;
        });
    String session =
        "?timeout-ms=100&token=" + post(leader + "?acks=1", "new", 200).get("token").asText();

    assertThat(get(follower, 200).findValuesAsText("value")).containsExactly("old");
    HttpResponse<String> redirect = Http.get(follower + session);
    OpenApi.check(redirect, 307);
    assertThat(redirect.headers().firstValue("Location")).contains(leader + session);
    assertThat(get(leader + session, 503).get("error").asText()).isEqualTo("POSITION_PENDING");
    assertThat(post(follower, "x", 307).get("leader").asInt()).isEqualTo(1);
  }

  @Test
  void aWriteOfUnknownOutcomeDoesNotInviteARetry() throws Exception {
    String url = create("unknown", 1, 2);
    post(url, "replicated", 200);
    BROKERS
        .get(1)
        .query(node -> {
          ((PartitionFollower) node.replica("unknown", 0)).hold(FetchHold.HELD);
          return true;
        });

    HttpResponse<String> response = post(url + "?timeout-ms=100", "appended");

    assertThat(OpenApi.check(response, 504).get("retriable").asBoolean()).isFalse();
    assertThat(response.headers().firstValue("Retry-After")).isEmpty();
  }

  @Test
  void aWriteThatAStalledShardMayYetAppendDoesNotInviteARetry() throws Exception {
    String url = create("stalled", 2).replace(base(1), base(2));
    post(url, "before", 200);
    CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    CompletableFuture<Boolean> resume = new CompletableFuture<>();
    FutureTask<Boolean> stall =
        new FutureTask<>(
            () -> BROKERS.get(1).query(node -> stalled.complete(true) && resume.join()));
    new Thread(stall).start();
    stalled.get();
    try {
      post(url + "?timeout-ms=1", "unknown", 504);
    } finally {
      resume.complete(true);
    }
    assertThat(stall.get()).isTrue();
  }

  @Test
  void aCommittedSessionReadWaitsUntilItsTokenIsBelowTheLastStableOffset() throws Exception {
    String url = create("open", 1);
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap(), "transactional.id", "open"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("open", "aborted")).get();
      String read =
          url + "?isolation=read_committed&token=" + post(url, "mine", 200).get("token").asText();

      assertThat(get(read + "&timeout-ms=100", 503).get("error").asText())
          .isEqualTo("POSITION_PENDING");
      producer.abortTransaction();

      assertThat(get(read, 200).findValuesAsText("value")).containsExactly("mine");
    }
  }

  @Test
  void aLeaderWithoutHttpIsNamedAndKafkaClientsSeeOnlyKafkaPorts() throws Exception {
    assertThat(post(create("far", 3), "x", 421).get("leader").asInt()).isEqualTo(3);
    assertThat(admin.describeCluster().nodes().get())
        .map(node -> node.port())
        .containsExactlyInAnyOrderElementsOf(BROKERS.stream().map(BrokerProcess::port).toList());
  }

  @Test
  void tokensThatCannotBeVerifiedAreRejected() throws Exception {
    String url = create("tokens", 1);
    Token token = Token.parse(post(url, "a", 200).get("token").asText());
    get(url + "?token=" + Token.start(token.topicId(), 0), 200);
    JsonNode replaced = get(url + "?token=" + new Token(Uuid.randomUuid(), 0, 0, 0), 409);
    assertThat(replaced.get("error").asText()).isEqualTo("TOPIC_REPLACED");
    assertThat(replaced.get("currentToken").asText()).isEqualTo(token.toString());
    admin
        .deleteRecords(Map.of(new TopicPartition("tokens", 0), RecordsToDelete.beforeOffset(1)))
        .all()
        .get();
    get(url + "?token=" + token, 410);
  }

  @Test
  void onlyAWriteCreatesATopicAndOnlyIfEnabled() throws Exception {
    get(records(1, "new"), 404);
    post(records(2, "new"), "x", 404);
    assertThat(post(records(1, "new"), "x").statusCode()).isIn(200, 307, 421);
    get(records(1, "new"), 200);
  }

  @Test
  void theFirstClaimCreatesTheFenceTopicAndLaterOnesOutrankIt() throws Exception {
    String path = "/v1/fences/db%2Fa+b?holder=me";
    assertThat(post(base(2) + path, "").statusCode()).isIn(200, 307, 421);
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, FenceTopic.NAME);
    Await.until(
        "a compacted topic",
        () ->
            admin
                .describeConfigs(List.of(topic))
                .all()
                .get()
                .get(topic)
                .get("cleanup.policy")
                .value()
                .equals("compact"));
    admin
        .alterPartitionReassignments(
            Map.of(
                new TopicPartition(FenceTopic.NAME, 0),
                Optional.of(new NewPartitionReassignment(List.of(1)))))
        .all()
        .get();
    Await.until("broker 1 as leader", () -> post(base(1) + path, "").statusCode() == 200);

    Token first = Token.parse(post(base(1) + path, "", 200).get("token").asText());
    assertThat(Token.parse(post(base(1) + path, "", 200).get("token").asText()))
        .isGreaterThan(first);
    assertThat(get(records(1, FenceTopic.NAME), 200).findValuesAsText("key"))
        .containsOnly("db/a+b");
    post(base(1) + "/v1/fences/" + "x".repeat(256), "", 400);
  }

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "snappy", "lz4", "zstd"})
  void compressedBatchesAreReadUpToALimit(String codec) throws Exception {
    String url = create(codec, 1);
    try (var producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap(),
                "compression.type",
                codec,
                "max.request.size",
                16 << 20),
            new StringSerializer(),
            new StringSerializer())) {
      for (String value : List.of("before", "x".repeat(RecordsJson.MAX_BATCH_BYTES), "after")) {
        producer.send(new ProducerRecord<>(codec, value)).get();
      }
    }
    assertThat(get(url, 200).findValuesAsText("value")).containsExactly("before");
    assertThat(get(url + "?offset=1", 422).get("nextOffset").asLong()).isEqualTo(2);
    assertThat(get(url + "?offset=2", 200).findValuesAsText("value")).containsExactly("after");
  }

  @Test
  void sizesAreLimited() throws Exception {
    String url = create("large", 1);
    String value = "x".repeat(1_000_000);
    post(url, value, 200);
    assertThat(get(url, 200).at("/records/0/value").asText()).isEqualTo(value);
    post(url, value.repeat(2), 413);
    post(url, value.repeat(3), 413);
    postJson(
        url,
        "{'records':[" + "{'value':''},".repeat(RecordRoutes.MAX_RECORDS) + "{'value':''}]}",
        413);
  }

  @ParameterizedTest
  @CsvSource({
    "consistancy=linearizable,Unknown parameter",
    "consistency=strong,one of eventual",
    "consistency=session,is missing",
    "consistency=bounded,is missing",
    "consistency=eventual&max-staleness-ms=5,does not apply",
    "consistency=eventual&confirm=round,does not apply",
    "token=,Invalid token",
    "offset=-1,an integer",
    "offset=1&offset=2,repeated",
    "offset=%FF,not UTF-8",
    "max-bytes=99999999999999999999,an integer"
  })
  void invalidParametersAreExplained(String query, String message) throws Exception {
    assertThat(get(records(1, "input") + "?" + query, 400).get("message").asText())
        .contains(message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{'a':1}",
        "{'records':[]}",
        "{'records':[{'value':'a'}",
        "{'records':[{'value':'a'}]}{}",
        "{'records':[{'value':'a'},{'key':'k'}]}",
        "{'records':[{'value':{}}]}",
        "{'records':[{'valu':'a'}]}",
        "{'records':[{'valueBase64':'!'}]}",
        "{'records':[{'value':'a','valueBase64':''}]}",
        "{'records':[{'value':'\\ud800'}]}",
        "{'records':[{'value':'a','timestamp':99999999999999999999}]}",
        "{'records':[{'value':'a','headers':[{}]}]}"
      })
  void anInvalidBodyWritesNothing(String body) throws Exception {
    postJson(records(1, "input"), body, 400);
    assertThat(get(records(1, "input"), 200).get("records")).isEmpty();
  }
}
