package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.dev.DevCluster;
import dev.tidemark.cli.dev.DevVoters;
import dev.tidemark.cli.node.NodeStart;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Listing commands report which nodes are unavailable, and that the result is therefore incomplete.
 */
@Tag("slow")
@Tag("commands")
class AbsentNodesTest {
  @TempDir Path folder;
  private final List<BrokerProcess> running = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    for (NodeStart node : DevCluster.nodes(3, DevVoters.single(), 0, 0, folder)) {
      running.add(node.start());
    }
  }

  @AfterEach
  void stopAll() throws Exception {
    while (!running.isEmpty()) {
      stop(running.size() - 1);
    }
  }

  private void stop(int index) throws Exception {
    running.remove(index).stop();
  }

  private CommandUnderTest run(BrokerProcess asked, String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--bootstrap-server", "127.0.0.1:" + asked.port()));
    return CommandUnderTest.run(InputStream.nullInputStream(), all.toArray(new String[0]));
  }

  private static List<String> states(CommandUnderTest listed) throws IOException {
    List<String> states = new ArrayList<>();
    for (JsonNode one : new ObjectMapper().readTree(listed.out())) {
      states.add(one.get("state").asText());
    }
    return states;
  }

  @Test
  void lostTailsOfAnUnavailableBrokerAreNotReportedAsNone() throws Exception {
    BrokerProcess asked = running.get(1);
    assertThat(run(asked, "lost-tail", "list").requireSuccess().err())
        .isEqualTo("No lost tails are known.\n");

    stop(2);
    assertThat(run(asked, "lost-tail", "list").requireSuccess().err())
        .isEqualTo(
            "Broker 3 is fenced and was not asked.\nNo lost tails on the brokers that responded.\n");
    CommandUnderTest json = run(asked, "lost-tail", "list", "--format", "json").requireSuccess();
    assertThat(new ObjectMapper().readTree(json.out()).at("/missing/0/why").asText())
        .isEqualTo("Broker 3 is fenced and was not asked");
    assertThat(run(asked, "broker", "list", "--format", "json").requireSuccess())
        .satisfies(
            listed -> assertThat(states(listed)).containsExactly("serves", "serves", "fenced"))
        .satisfies(listed -> assertThat(listed.err()).isEmpty());
  }

  @Test
  void withoutAControllerNoBrokerIsReportedAsServing() throws Exception {
    BrokerProcess asked = running.get(1);
    stop(0);
    long beganNs = System.nanoTime();
    CommandUnderTest listed = run(asked, "broker", "list", "--format", "json").requireSuccess();
    assertThat(Duration.ofNanos(System.nanoTime() - beganNs)).isLessThan(Duration.ofSeconds(6));
    assertThat(listed.errWithoutWaits())
        .startsWith("No active controller responded,")
        .contains("metadata may be stale", "start the controllers");
    assertThat(states(listed)).contains("unknown").doesNotContain("serves");

    stop(1);
    CommandUnderTest tails = run(asked, "lost-tail", "list");
    assertThat(tails.exitCode()).isEqualTo(1);
    assertThat(tails.err().lines())
        .as(tails.err())
        .anySatisfy(line -> assertThat(line).startsWith("Incomplete list: broker 3 at "))
        .containsSubsequence(
            "No lost tails on the brokers that responded.",
            "tidemark: the list of lost tails is incomplete; fix the errors above and try again");
    CommandUnderTest json = run(asked, "lost-tail", "list", "--format", "json");
    assertThat(json.exitCode()).isEqualTo(1);
    JsonNode document = new ObjectMapper().readTree(json.out());
    assertThat(document.get("lostTails")).isEmpty();
    assertThat(document.get("missing"))
        .anySatisfy(one -> {
          assertThat(one.get("broker").asInt()).isEqualTo(3);
          assertThat(one.get("why").asText()).startsWith("broker 3 at ");
        });
    assertThat(json.err()).contains("Incomplete list: broker 3 at ");
  }

  @Test
  void adviceFitsAStoppedBrokerAndThenAStoppedController() throws Exception {
    BrokerProcess asked = running.get(1);
    run(asked, "topic", "create", "tides", "--replication-factor", "3").requireSuccess();
    Await.until("all replicas", () -> run(asked, "verify", "tides").exitCode() == 0);
    SoftAssertions softly = new SoftAssertions();

    stop(2);
    Await.until("the fencing", () -> run(asked, "doctor").out().contains("broker-fenced"));
    softly
        .assertThat(run(asked, "doctor").out())
        .contains("--replace 3")
        .doesNotContain("broker retire", "weak-quorum");
    softly
        .assertThat(run(asked, "verify").out())
        .contains("'tidemark doctor'")
        .doesNotContain("repair damage");

    stop(0);
    Await.until("the lease's end", () -> run(asked, "doctor").out().contains("lease-expired"));
    softly
        .assertThat(run(asked, "catch-up", "--sample", "100ms").out())
        .contains("'tidemark doctor'")
        .doesNotContain("There are no followers");
    softly.assertAll();
  }

  @Test
  void catchUpFailsOnlyIfThereAreFollowersAndItMeasuredNone() throws Exception {
    BrokerProcess asked = running.get(1);
    run(asked, "topic", "create", "single", "--replication-factor", "1").requireSuccess();
    run(asked, "topic", "create", "tides", "--replication-factor", "3").requireSuccess();
    Await.until("all replicas", () -> run(asked, "verify", "tides").exitCode() == 0);
    run(asked, "catch-up", "--sample", "100ms").requireSuccess();

    running.remove(0).kill();
    Await.until(
        "the leases' end", () -> run(asked, "doctor").out().contains("no partition serves"));

    CommandUnderTest blind = run(asked, "catch-up", "--sample", "100ms", "--format", "json");
    assertThat(blind.exitCode()).isEqualTo(1);
    assertThat(blind.json().get("followers")).isEmpty();
    assertThat(blind.err()).contains("tidemark: no follower could be measured");
    assertThat(
            run(asked, "catch-up", "--sample", "100ms", "--topic", "single").requireSuccess().out())
        .contains("There are no followers");
  }

  @Test
  void aContractDoesNotCountOnALeaderThatDoesNotServe() throws Exception {
    BrokerProcess asked = running.get(1);
    run(asked, "topic", "create", "tides", "--replication-factor", "3").requireSuccess();
    Await.until("a full ISR", () -> run(asked, "contract", "tides").out().contains("waits for 3"));

    running.remove(0).kill();
    Await.until(
        "the leases' end", () -> run(asked, "doctor").out().contains("no partition serves"));

    assertThat(run(asked, "contract", "tides").requireSuccess().out())
        .startsWith("tides: writes may fail now")
        .contains("The leader of tides-0 does not respond or has no lease");
  }

  @Test
  void silentBootstrapServersShareOneShortWait() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String servers =
          ("127.0.0.1:" + silent.getLocalPort() + ",").repeat(20)
              + "127.0.0.1:"
              + running.get(0).port();

      CommandUnderTest listed =
          CommandUnderTest.against(servers, "", "topic list").requireSuccess();

      assertThat(listed.tookMs()).isLessThan(6_000);
    }
  }

  @Test
  void anUnreadableDirectoryIsReported() throws Exception {
    BrokerProcess asked = running.get(1);
    run(asked, "topic", "create", "tides", "--replication-factor", "3").requireSuccess();
    Path log = folder.resolve("broker-1/tides-0");
    Await.until("the partition's directory", () -> Files.exists(log.resolve("partition.metadata")));
    Files.writeString(log.resolve("lost-tails"), "rot");

    CommandUnderTest text = run(asked, "lost-tail", "list");
    assertThat(text.exitCode()).isEqualTo(1);
    assertThat(text.err())
        .containsPattern("Incomplete list: broker \\d cannot read .*tides-0/lost-tails is damaged");
    CommandUnderTest json = run(asked, "lost-tail", "list", "--format", "json");
    assertThat(new ObjectMapper().readTree(json.out()).at("/missing/0/why").asText())
        .contains("tides-0/lost-tails is damaged");
  }

  @Test
  void aTopicThatGetsFewerReplicasIsReportedToItsCreator() throws Exception {
    BrokerProcess asked = running.get(0);
    assertThat(run(asked, "topic", "create", "strong").requireSuccess().err())
        .doesNotContain("Warning");
    stop(2);
    run(asked, "topic", "delete", "strong").requireSuccess();
    Await.until(
        "the unregistration", () -> run(asked, "broker", "unregister", "3").exitCode() == 0);

    CommandUnderTest weak = run(asked, "topic", "create", "weak").requireSuccess();

    assertThat(weak.out()).contains("Replicas: 2. Min ISR: 2.");
    assertThat(weak.err()).contains("only 2", "any restart stops acks=all");
  }
}
