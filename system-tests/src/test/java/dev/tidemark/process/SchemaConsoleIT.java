package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Schemas in the console. Alice has ACLs on orders and clicks, but none on salaries. */
@Tag("slow")
@Tag("console")
class SchemaConsoleIT {
  private static final String ORDER =
      """
      {"type": "record", "name": "Order", "namespace": "shop", "fields": [
        {"name": "id", "type": "long"},
        {"name": "customer", "type": "string"},
        {"name": "quantity", "type": "%s"},
        {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}}%s]}
      """;
  private static final String NOTE =
      ", {\"name\": \"note\", \"type\": [\"null\", \"string\"], \"doc\": \"<b>optional</b>\", \"default\": null}";
  private static final String CLICK =
      "syntax = \"proto3\"; package shop; message Click { string button = 1; int32 x = 2; int32 y = 3; }";

  @TempDir static Path directory;
  private static ConsoleCluster cluster;
  private static int salaryId;

  @BeforeAll
  static void start() throws Exception {
    cluster = ConsoleCluster.start(directory, Map.of("tidemark.schemas.listener", "127.0.0.1:0"));
    for (String topic : new String[] {"orders", "clicks"}) {
      create(topic, "1,2,3", "");
      run("acl add --principal User:alice --operation read,write --topic " + topic);
    }
    register("orders-value", "AVRO", ORDER.formatted("int", ""));
    String order =
        "{'key':'o-%d','valueJson':{'id':%<d,'customer':'%s','quantity':2,'state':'NEW'}}";
    write("orders", "?value-schema=orders-value", order.formatted(1, "Alan"));
    register("orders-value", "AVRO", ORDER.formatted("long", NOTE));
    write("orders", "?value-schema=orders-value", order.formatted(9007199254740993L, "<b>Ada</b>"));
    write("orders", "", "{'key':'unknown','valueBase64':'AAAAA+cC'}");
    register("clicks-value", "PROTOBUF", CLICK);
    register("clicks-value", "PROTOBUF", CLICK + " message View { string page = 1; }");
    salaryId = register("salaries-value", "JSON", "{\"type\":\"object\"}");
    register("a%2Fb%20%2B%3F%25%3Cb%3E", "AVRO", "\"string\"");
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.nodes().close();
  }

  private static String run(String line) throws IOException {
    return cluster.nodes().run(line).requireSuccess().out();
  }

  private static void create(String topic, String replicas, String options) throws IOException {
    run("topic create %s -r %d%s".formatted(topic, replicas.split(",", -1).length, options));
    run("topic reassign %s -p 0 --replicas %s --wait".formatted(topic, replicas));
  }

  private static int register(String subject, String type, String schema) throws Exception {
    var response =
        cluster.send(
            "POST",
            "admin",
            "http://127.0.0.1:%d/subjects/%s/versions"
                .formatted(cluster.nodes().node(1).schemasPort(), subject),
            new ObjectMapper().writeValueAsString(Map.of("schemaType", type, "schema", schema)));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return Http.json(response).get("id").asInt();
  }

  /** Follows a redirect to the leader. The records have single quotes. */
  private static void write(String topic, String query, String records) throws Exception {
    String body = "{\"records\":[" + records.replace('\'', '"') + "]}";
    String url = cluster.origin() + "/v1/topics/" + topic + "/partitions/0/records" + query;
    var response = cluster.send("POST", "admin", url, body);
    if (response.statusCode() == 307) {
      response =
          cluster.send(
              "POST", "admin", response.headers().firstValue("Location").orElseThrow(), body);
    }
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
  }

  @Test
  void recordsAreShownSearchedAndProducedByTheirSchemas() throws Exception {
    cluster.browse("schemas.cjs", "alice", "records");
  }

  @Test
  void aUserSeesTheirSubjectsAndWhatAVersionHasChanged() throws Exception {
    cluster.browse("schemas.cjs", "alice", "subjects");
    assertThat(cluster.api("GET", "alice", "schema-usage?id=" + salaryId, "").body())
        .contains("FORBIDDEN")
        .doesNotContain("salaries");
    String foreign = "{\"value\":{\"text\":\"{}\",\"subject\":\"salaries-value\"}}";
    assertThat(cluster.api("POST", "alice", "change/produce?topic=orders", foreign).statusCode())
        .isEqualTo(403);
  }

  @Test
  void recordsThatDecodeToMoreThanOneReadHoldsAreAllFoundFromEitherEnd() throws Exception {
    create("verbose", "1", "");
    String name = "n".repeat(50_000);
    register(
        "verbose-value",
        "AVRO",
        "{'type':'record','name':'V','fields':[{'name':'%s','type':'int','default':0}]}"
            .formatted(name)
            .replace('\'', '"'));
    write(
        "verbose",
        "?value-schema=verbose-value",
        "{'valueJson':{}},".repeat(299) + "{'valueJson':{}}");
    for (boolean isBackward : new boolean[] {true, false}) {
      String query =
          "cursor?topic=verbose&max-records=100" + (isBackward ? "" : "&direction=newer&offset=0");
      JsonNode step = Http.json(cluster.api("POST", "admin", query, ""));
      assertThat(step.get("records"))
          .extracting(one -> one.get("offset").asInt())
          .isEqualTo(IntStream.range(0, 100).mapToObj(i -> isBackward ? 299 - i : i).toList());
    }
  }

  @Test
  void aLostTailIsDecoded() throws Exception {
    create(
        "salaries",
        "3,2",
        " --config min.insync.replicas=1 --config unclean.leader.election.enable=true");
    cluster.nodes().stop(2);
    write("salaries", "?value-schema=salaries-value", "{'valueJson':{'amount':7}}");
    cluster.nodes().stop(3);
    cluster.nodes().start(2);
    cluster.nodes().run("produce salaries", "later\n").requireSuccess();
    cluster.nodes().start(3);
    Await.until("the lost tail", () -> run("lost-tail list").contains("exact"));
    cluster.browse("schemas.cjs", "admin", "lostTail");
  }
}
