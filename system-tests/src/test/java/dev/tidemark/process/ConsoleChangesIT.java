package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.acl.CapturedLog;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The console's changes on a secured cluster. Broker 1 allows them, and broker 2 has the default.
 */
@Tag("slow")
@Tag("console")
class ConsoleChangesIT {
  @TempDir static Path directory;
  private static LocalNodes nodes;
  private static String replay;

  @BeforeAll
  static void start() throws Exception {
    nodes = new LocalNodes(directory, 1).secured();
    nodes
        .config(1)
        .putAll(
            Map.of(
                "tidemark.http.listener",
                "127.0.0.1:0",
                "tidemark.http.console.changes.enable",
                "true"));
    nodes.config(2).put("tidemark.http.listener", "127.0.0.1:0");
    nodes.start(1, 2, 3);
    loseTwoRecords();
    run("topic create orders -p 3");
    nodes.run("produce orders -p 1", "hay\n<b>needle</b>\n").requireSuccess();
    nodes.run("produce orders -p 2", "needle\n").requireSuccess();
    run("group reset-offsets billing --topic orders --to latest");
    run("acl add --principal User:alice --cluster --operation describe");
  }

  private static void loseTwoRecords() throws Exception {
    run(
        "topic create risky -r 2 --config min.insync.replicas=1 --config unclean.leader.election.enable=true");
    run("topic reassign risky -p 0 --replicas 3,2 --wait");
    nodes.stop(2);
    nodes.run("produce risky --compression zstd", "one\ntwo\n").requireSuccess();
    nodes.stop(3);
    nodes.start(2);
    nodes.run("produce risky", "later\n").requireSuccess();
    nodes.start(3);
    Await.until("the lost tail", () -> run("lost-tail list").contains("exact"));
    replay =
        "replay?broker=3&topic=risky&partition=0&name="
            + run("lost-tail list").split("3:risky-0:", -1)[1].split(" ", -1)[0];
  }

  @AfterAll
  static void stop() throws IOException {
    nodes.close();
  }

  private static String run(String line) throws IOException {
    return nodes.run(line).requireSuccess().out();
  }

  private static String url(int broker) {
    return "http://127.0.0.1:" + nodes.node(broker).httpPort() + "/dashboard/";
  }

  private static String password(String user) throws IOException {
    return Files.readString(directory.resolve("security/" + user + ".password")).strip();
  }

  private static HttpResponse<String> post(
      int broker, String user, String change, String... headers) throws Exception {
    List<String> all = new ArrayList<>(List.of(headers));
    all.addAll(
        List.of(
            "Authorization",
            "Basic "
                + Base64.getEncoder()
                    .encodeToString((user + ":" + password(user)).getBytes(UTF_8))));
    return Http.send(
        "POST",
        url(broker) + "api/change/" + change,
        (change.startsWith("produce") ? "{\"value\":{\"text\":\"v\"}}" : "").getBytes(UTF_8),
        all.toArray(String[]::new));
  }

  private static HttpResponse<String> change(String user, String change) throws Exception {
    return post(1, user, change, "Tidemark-Console", "true");
  }

  private static String confirmed(String change) throws Exception {
    HttpResponse<String> preview = change("admin", change);
    assertThat(preview.statusCode()).as(preview.body()).isEqualTo(200);
    return change + "&confirm=" + Http.json(preview).get("confirm").asText();
  }

  @Test
  void aDaysWorkIsDoneInTheBrowser() throws Exception {
    Browser.require();
    run("topic create large -r 1");
    nodes.run("produce large", ("x".repeat(900_000) + "\n").repeat(4)).requireSuccess();
    run("topic set-replication-factor 2 large --throttle 1B/s --max-disk-percent 100");

    try (CapturedLog log =
        new CapturedLog("dev.tidemark.server.dashboard.ChangeRoutes", Level.INFO)) {
      Browser.run("changes.cjs", url(1), "admin", password("admin"));
      assertThat(String.join("\n", log.lines()))
          .contains("User:admin at 127.0.0.1 requests in the console: reset-offsets[billing");
    }

    assertThat(run("config describe --topic created")).contains("3600000");
    assertThat(
            nodes
                .run("group describe billing --format json")
                .json()
                .findValuesAsText("currentOffset"))
        .containsExactly("0", "0", "0");
    assertThat(run("consume risky --from-beginning -e")).isEqualTo("later\none\ntwo\n");
  }

  @Test
  void eachChangeNeedsTheConfigTheUsersPermissionAndTheConsolesOwnPage() throws Exception {
    for (String asked :
        List.of(
            "create-topic?topic=denied",
            "produce?topic=orders",
            "topic-config?topic=orders&key=retention.ms&value=1",
            "reset-offsets?group=billing&topic=orders&to=earliest",
            replay)) {
      String change = confirmed(asked);
      assertThat(change("alice", change).body()).contains("AUTHORIZATION_FAILED");
      assertThat(post(2, "admin", change, "Tidemark-Console", "true").body()).contains("read-only");
      assertThat(post(1, "admin", change).statusCode()).isEqualTo(403);
      assertThat(
              post(
                      1,
                      "admin",
                      change,
                      "Tidemark-Console",
                      "true",
                      "Origin",
                      "https://other.example.com")
                  .statusCode())
          .isEqualTo(403);
    }
    assertThat(change("alice", "create-topic?topic=denied").body())
        .contains("acl add --principal User:alice --operation create --topic=denied");
    assertThat(run("topic list")).doesNotContain("denied");
  }

  @Test
  void anOutdatedPreviewOrAnImplausibleOffsetChangesNothing() throws Exception {
    run("group reset-offsets workers --share --topic orders --to latest");
    String reset = "reset-offsets?group=workers&topic=orders&partition=1&to=";
    assertThat(change("admin", reset + "1798761600000").statusCode()).isEqualTo(400);
    String outdated = confirmed(reset + 0);
    assertThat(change("admin", confirmed(reset + 1)).body()).contains("orders-1: 2 -> 1");
    assertThat(change("admin", outdated).body()).contains("PREVIEW_OUTDATED");
  }
}
