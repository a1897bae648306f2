package dev.tidemark.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The commands that move replicas, with TLS, SCRAM and ACLs. Brokers 1 and 2 are in rack a, and 3
 * and 4 in rack b.
 */
@Tag("slow")
@Tag("commands")
class MoveCommandsTest {
  @TempDir Path directory;
  private LocalNodes nodes;

  @BeforeEach
  void start() throws Exception {
    nodes = new LocalNodes(directory, 3).secured();
    for (int id = 1; id <= 4; id++) {
      nodes.config(id).put("broker.rack", id <= 2 ? "a" : "b");
    }
    nodes.start(1, 2, 3);
    nodes.awaitStoredVoters();
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private CommandUnderTest run(String line) throws IOException {
    return nodes.run(line).requireSuccess();
  }

  /** The disk of the test's machine may be nearly full. */
  private CommandUnderTest move(String line) throws IOException {
    return nodes.run(line + " --max-disk-percent 100");
  }

  private JsonNode json(String line) throws IOException {
    return new ObjectMapper().readTree(run(line + " --format json").out());
  }

  private List<String> replicas(String topic) throws IOException {
    return json("topic describe " + topic).findValues("replicas").stream()
        .map(JsonNode::toString)
        .toList();
  }

  private void startFourth() throws Exception {
    nodes.start(4);
    Await.until(
        "broker 4",
        () ->
            json("broker list").findValuesAsText("state").equals(Collections.nCopies(4, "serves")));
  }

  @Test
  void aRepeatedDrainKeepsRacksAndFactorAndARetirementTakesOver() throws Exception {
    run("topic create orders -p 4 -r 2");
    nodes.run("produce orders", ("x".repeat(500_000) + "\n").repeat(24)).requireSuccess();
    move("broker retire 3").requireRejected(1, "fewer racks", "--allow-fewer-racks");
    startFourth();

    move("broker drain 3 --throttle 1B/s").requireSuccess();
    assertThat(move("broker drain 3").requireSuccess().out())
        .contains("No more replicas need to move");
    assertThat(json("topic moves").findValues("bytesLeft")).anyMatch(bytes -> bytes.asLong() > 0);

    CommandUnderTest retired =
        move("broker retire " + nodes.address(3) + " --throttle 3MB/s").requireSuccess();
    assertThat(retired.err()).containsPattern("MB left, about \\d+ s at");
    assertThat(replicas("orders")).hasSize(4).allMatch(one -> one.matches("\\[([12],4|4,[12])]"));
    assertThat(move("broker retire 3").requireSuccess().out()).contains("Node 3 is retired");
    nodes.stop(3);
    Await.until("the unregistration", () -> json("broker list").size() == 3);
    Await.until(
        "the throttle's removal",
        () -> !run("config describe --cluster").out().contains(MoveKeys.THROTTLED_RATE));
    assertThat(move("broker retire 3").requireSuccess().out()).contains("nothing to retire");
    assertThat(run("consume orders --from-beginning -e").out()).hasLineCount(24);
  }

  @Test
  void topicsGrowAndAreBalancedAndNoStepCostsTheQuorumOrMinIsr() throws Exception {
    List<String> topics = List.of("a", "b", "c", "d");
    for (String topic : topics) {
      run("topic create " + topic + " -r 1");
    }
    move("topic set-replication-factor 4 --all").requireRejected(1, "too few brokers");
    move("topic set-replication-factor 3 --all --wait").requireSuccess();
    move("topic set-replication-factor 1 a").requireRejected(1, "min ISR of 2");
    move("balance --throttle 5000000").requireRejected(2, "with its unit");
    startFourth();

    assertThat(move("balance --dry-run").requireSuccess().out())
        .contains("0 -> 3", "Nothing was changed.");
    assertThat(move("balance --wait").requireSuccess().out()).contains("0 -> 3");
    assertThat(move("balance").requireSuccess().out()).isEqualTo("No replicas need to move.\n");
    assertThat(nodes.runAs("alice", "balance", "").exitCode()).isEqualTo(1);

    nodes.stop(3);
    Await.until("the fencing", () -> run("broker list").out().contains("fenced"));
    move("balance").requireRejected(1, "broker 3 has replicas and is down");
    move("broker retire 2").requireRejected(1, "no move was started");

    assertThat(json("healing").get("state").asText()).isEqualTo("off");
    run(
        "config set --cluster tidemark.healing.enable=true tidemark.healing.delay.ms=1000 tidemark.healing.disk.max.percent=100");
    Await.until("the healing", () -> run("healing").out().contains("broker 3 is dead"));
    move("broker retire 3").requireSuccess();
    for (String topic : topics) {
      assertThat(replicas(topic))
          .singleElement()
          .asString()
          .contains("1", "2", "4")
          .doesNotContain("3");
    }
  }

  @Test
  void internalTopicsKeepALoweredFactorSoThatTheClusterCanShrink() throws Exception {
    run("config set --cluster tidemark.internal.topics.grow.enable=true");
    run("topic create __consumer_offsets -r 3");
    move("topic set-replication-factor 2 --all --wait").requireSuccess();
    assertThat(run("config describe --cluster").out()).containsPattern("grow.enable\\W+false");
    move("broker retire 2").requireSuccess();
  }

  @Test
  void aRetirementOutlastsItsBootstrapServer() throws Exception {
    run("topic create orders -r 3");
    nodes.run("produce orders", ("x".repeat(500_000) + "\n").repeat(8)).requireSuccess();
    startFourth();
    var stopped =
        ClusterCalls.async(() -> {
          Await.until("the move", () -> nodes.logDir(4).resolve("orders-0").toFile().exists());
          nodes.stop(1);
          return true;
        });
    assertThat(move("broker retire 1 --throttle 1MB/s").requireSuccess().out())
        .contains("Node 1 is retired");
    stopped.join();
  }

  @Test
  void doctorDoesNotWarnOfAReplicaThatWaitsForItsTurn() throws Exception {
    nodes.config(4).put("replica.fetch.max.bytes", "10000");
    nodes.config(4).put("tidemark.data.shards", "1");
    run("topic create orders -p 8 -r 3");
    nodes.run("produce orders", ("x".repeat(10_000) + "\n").repeat(1_000)).requireSuccess();
    startFourth();
    move("broker drain 3 --throttle 100kB/s").requireSuccess();
    // The leaders' write rates include the records above for up to ten seconds.
    Await.until(
        "ten seconds of copying",
        () ->
            json("topic moves").findValues("bytesLeft").stream().mapToLong(JsonNode::asLong).sum()
                < 9_000_000);
    assertThat(nodes.run("doctor").out()).doesNotContain("apply-below-write");
  }
}
