package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Long polls and event streams. */
class WaitingReadsTest extends HttpCluster {
  private static String events(String records) {
    return records.replace("/records", "/events");
  }

  private static Stream<String> open(String url) throws Exception {
    var response =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(URI.create(url)).build(),
                HttpResponse.BodyHandlers.ofLines());
    assertThat(response.headers().firstValue("Content-Type")).contains("text/event-stream");
    return response.body();
  }

  private static String nextEvent(Iterator<String> lines) {
    String event = lines.next() + "\n" + lines.next();
    assertThat(lines.next()).isEmpty();
    return event;
  }

  /** Returns once the broker has read the topic for the poll. */
  private static Future<JsonNode> poll(int broker, String topic, String query) throws Exception {
    FutureTask<JsonNode> poll =
        new FutureTask<>(() -> get(records(broker, topic) + "?wait-ms=55000&" + query, 200));
    new Thread(poll).start();
    Pattern read = Pattern.compile("totalfetchrequests_total\\{topic=\"" + topic + "\"} [1-9]");
    Await.until(
        "the first read", () -> read.matcher(Http.get(base(broker) + "/metrics").body()).find());
    return poll;
  }

  @Test
  void aLongPollAtAFollowerReturnsTheNextRecord() throws Exception {
    String url = create("poll", 1, 2);
    post(url, "old", 200);
    Future<JsonNode> poll = poll(2, "poll", "offset=1");
    post(url, "new", 200);
    assertThat(poll.get().findValuesAsText("value")).containsExactly("new");
  }

  @Test
  void aLongPollWithoutRecordsEndsEmptyAfterItsWait() throws Exception {
    String url = create("idle", 1);
    post(url, "old", 200);
    long startNs = System.nanoTime();
    JsonNode page = get(url + "?offset=latest&wait-ms=300&consistency=linearizable", 200);
    assertThat(System.nanoTime() - startNs).isGreaterThan(290_000_000);
    assertThat(page.get("records")).isEmpty();
    assertThat(page.get("nextOffset").asLong()).isEqualTo(1);
    assertThat(Http.get(base(1) + "/metrics").body())
        .as("it waits without reading")
        .containsPattern("totalfetchrequests_total\\{topic=\"idle\"} [1-4]\\.0");
    get(url + "?offset=2&wait-ms=55000", 416);
  }

  @Test
  void anAbortedTransactionDoesNotEndAReadCommittedPoll() throws Exception {
    post(create("aborts", 1), "old", 200);
    Future<JsonNode> poll = poll(1, "aborts", "offset=latest&isolation=read_committed");
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap(), "transactional.id", "t"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("aborts", "aborted")).get();
      producer.abortTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("aborts", "committed")).get();
      producer.commitTransaction();
    }
    assertThat(poll.get().findValuesAsText("value")).containsExactly("committed");
  }

  @Test
  void aStreamFollowsAPartitionResumesAtItsLastIdAndReportsAFailure() throws Exception {
    String url = create("stream", 1);
    post(url, "old", 200);
    try (Stream<String> stream = open(events(url) + "?offset=latest&duration-ms=60000")) {
      Iterator<String> lines = stream.iterator();
      assertThat(nextEvent(lines)).startsWith("id: 1.").contains("\ndata: {\"records\":[]");
      post(url, "new\r\n\nid: 7" + "x".repeat(100_000), 200);
      assertThat(nextEvent(lines)).startsWith("id: 2.").contains("new");
      assertThat(
              Http.send("GET", events(url) + "?duration-ms=1", new byte[0], "Last-Event-ID", "1")
                  .body())
          .contains("new")
          .doesNotContain("old");
      admin.deleteTopics(List.of("stream")).all().get();
      assertThat(nextEvent(lines))
          .startsWith("event: failure\n")
          .contains("UNKNOWN_TOPIC_OR_PARTITION");
      assertThat(lines.hasNext()).isFalse();
    }
    get(events(url), 404);
  }

  @Test
  void streamsAreLimitedLeaveRoomForWritesAndEndWithTheirConnections() throws Exception {
    create("many", 2);
    String url = records(2, "many");
    post(url, "v", 200);
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < RecordRoutes.MAX_WAITING; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), BROKERS.get(1).httpPort());
        sockets.add(socket);
        socket
            .getOutputStream()
            .write(
                "GET /v1/topics/many/partitions/0/events HTTP/1.0\r\nHost: localhost\r\n\r\n"
                    .getBytes(UTF_8));
        assertThat(socket.getInputStream().readNBytes(12)).asString(UTF_8).endsWith("200");
      }
      get(url + "?wait-ms=1", 503);
      post(url, "v", 200);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
    Await.until("a free slot", () -> Http.get(url + "?wait-ms=1").statusCode() == 200);
  }

  private static HttpResponse<String> reconnect(String url, String stream) throws Exception {
    String id = stream.lines().findFirst().orElseThrow().substring("id: ".length());
    return Http.send("GET", url, new byte[0], "Last-Event-ID", id);
  }

  @Test
  void aStreamDoesNotResumeInARecreatedTopic() throws Exception {
    String url = create("recreated", 1);
    post(url, "old", 200);
    String events = events(url) + "?duration-ms=1";
    String stream = Http.get(events).body();
    assertThat(reconnect(events, stream).body()).startsWith("id: 1").doesNotContain("\"old\"");
    admin.deleteTopics(List.of("recreated")).all().get();
    Await.until("the deletion", () -> Http.get(url).statusCode() == 404);
    create("recreated", 1);
    post(url, "skipped", 200);
    post(url, "second", 200);

    assertThat(OpenApi.check(reconnect(events, stream), 409).get("error").asText())
        .isEqualTo("TOPIC_REPLACED");
  }

  @Test
  void aSessionResumesWithItsLatestTokenAfterTheFirstHasExpired() throws Exception {
    String url = create("session", 1);
    String token = post(url, "old", 200).get("token").asText();
    TopicPartition partition = new TopicPartition("session", 0);
    admin
        .alterPartitionReassignments(
            Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(2)))))
        .all()
        .get();
    String moved = records(2, "session");
    Await.until("the new leader", () -> post(moved, "seen").statusCode() == 200);
    String events = events(moved) + "?duration-ms=1&token=" + token;
    String stream = Http.get(events).body();
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
    post(moved, "missed", 200);

    assertThat(reconnect(events, stream).body()).contains("missed").doesNotContain("\"seen\"");
  }
}
