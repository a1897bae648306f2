package dev.tidemark.cli.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.cli.health.PrintedRemedies;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the printed steps on real nodes. */
@Tag("slow")
@Tag("cluster")
class LostQuorumTest {
  private static final String RECOVER = "quorum recover --config FILE";
  private static final String REJOIN = "quorum rejoin --config FILE";

  @Test
  void aSecuredClusterWithStaticVotersTakesWritesAgain(@TempDir Path directory) throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 3).secured()) {
      nodes.start(1, 2, 3);
      nodes.run("topic create orders").requireSuccess();
      nodes.run("produce orders", "before").requireSuccess();
      nodes.run("group reset-offsets readers --to latest --topic orders").requireSuccess();
      nodes.start(4);
      nodes.runOn(1, RECOVER).requireRejected(1, "this node is running");
      nodes.stop(1);
      nodes.run("topic create missed").requireSuccess();
      nodes.runOn(1, RECOVER + " --yes").requireRejected(1, "is the active controller");
      nodes.runOn(1, REJOIN + " --yes").requireRejected(1, "no controller of a recovered quorum");
      nodes.kill(2);
      nodes.runOn(1, RECOVER + " --yes").requireRejected(1, "the quorum is not lost");
      nodes.kill(3);

      Map<Path, Long> files = modificationTimes(nodes.logDir(1));
      JsonNode outage = nodes.run(PrintedRemedies.DOCTOR).json();
      var remedies = new PrintedRemedies(() -> outage);
      remedies.follow("broker-unresponsive", "broker list").requireSuccess();
      CommandUnderTest preview =
          nodes.runOn(1, remedies.printed("no-controller", "quorum recover"));
      preview.requireRejected(1, "add --yes");
      assertThat(preview.out()).contains("orders-0", "Node 4 has a longer metadata log");
      assertThat(modificationTimes(nodes.logDir(1))).isEqualTo(files);
      String steps = nodes.runOn(1, RECOVER + " --yes").requireSuccess().out();
      assertThat(nodes.runOn(1, RECOVER + " --yes").requireSuccess().out()).contains("already");

      nodes.start(1);
      assertTimeoutPreemptively(Duration.ofSeconds(30), nodes.node(4)::awaitFatalFailure);
      nodes.kill(4);
      nodes.runOn(4, printed(steps, "quorum rejoin")).requireSuccess();
      assertThat(nodes.runOn(4, REJOIN).requireSuccess().out()).contains("already");
      nodes.start(4);
      nodes.run(printed(steps, "topic elect")).requireSuccess();
      nodes.run(printed(steps, "config set")).requireSuccess();
      nodes.run("produce orders", "after").requireSuccess();
      assertThat(nodes.run("consume orders --last 9 -e").out()).isEqualTo("before\nafter\n");
      assertThat(nodes.run("group describe readers").requireSuccess().out()).contains("orders");
      assertThat(nodes.run("doctor").out())
          .contains("stray-directory broker 4", "missed-0")
          .doesNotContain("no-controller", "broker-unresponsive", "lease-expired");

      assertThatThrownBy(() -> nodes.start(2)).hasMessageContaining("tidemark quorum rejoin");
      nodes.kill(1);
      String message = catchThrowable(() -> nodes.start(2)).getMessage();
      assertThat(message).contains("the quorum was recovered on another node");
      nodes.start(1);
      nodes
          .runOn(2, RECOVER + " --yes")
          .requireRejected(1, "already belongs to a recovered quorum");
      nodes.runOn(2, message.replaceFirst(".*'tidemark ([^']+)'.*", "$1")).requireSuccess();
      nodes.start(2);
      Await.until(
          "the second voter",
          () -> nodes.run("quorum add-voter --config " + nodes.configFile(2)).exitCode() == 0);
    }
  }

  @Test
  void aFormedClusterGrowsBackByARejoinAndAReplacement(@TempDir Path directory) throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 3)) {
      List<Integer> ids = List.of(1, 2, 3);
      for (int id : ids) {
        nodes.config(id).remove("controller.quorum.voters");
        nodes
            .config(id)
            .put(
                "tidemark.form",
                String.join(",", ids.stream().map(nodes::controllerAddress).toList()));
      }
      nodes.runOn(1, "allow-new-cluster --config FILE").requireSuccess();
      nodes.start(1, 2, 3);
      nodes.run("topic create orders").requireSuccess();
      nodes.run("produce orders", "before").requireSuccess();
      nodes.kill(1, 2, 3);
      // As if --form had been on the command line, and had chosen the ids.
      ids.forEach(id -> nodes.config(id).keySet().removeAll(List.of("tidemark.form", "node.id")));

      String steps = nodes.runOn(3, RECOVER + " --yes").requireSuccess().out();
      nodes.start(3);
      nodes.runOn(2, printed(steps, "quorum rejoin")).requireSuccess();
      nodes.start(2);
      nodes.run(printed(steps, "topic elect")).requireSuccess();
      nodes.addControllerRole(4);
      nodes.launch(4, printed(steps, "server"));
      Await.until(
          "three voters and replicas", () -> nodes.run("doctor").out().contains("can lose 1 node"));

      nodes.kill(3);
      nodes.run("produce orders", "after").requireSuccess();
      assertThat(nodes.run("consume orders --last 9 -e").out()).isEqualTo("before\nafter\n");
    }
  }

  @Test
  void lostControllerOnlyNodesAreReplacedByThePrintedSteps(@TempDir Path directory)
      throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 3)) {
      List.of(1, 2, 3, 5).forEach(nodes::makeControllerOnly);
      nodes.start(1, 2, 3, 4);
      nodes.awaitStoredVoters();
      nodes.kill(1, 2, 3);

      String steps = nodes.runOn(1, RECOVER + " --yes").requireSuccess().out();

      assertThat(steps).contains("--replace 2", "--replace 3").doesNotContain("--replace 4");
      nodes.kill(4);
      nodes.start(1);
      nodes.launch(5, printed(steps, "server"));
      for (int id : List.of(3, 4)) {
        nodes.runOn(id, printed(steps, "quorum rejoin")).requireSuccess();
        nodes.start(id);
      }
      Await.until("three voters", () -> nodes.run("doctor").out().contains("can lose 1 node"));
    }
  }

  private static String printed(String text, String subcommand) {
    Matcher command = Pattern.compile("\\$ tidemark (" + subcommand + "[^#\n]*)").matcher(text);
    assertThat(command.find()).as(text).isTrue();
    return command.group(1).strip();
  }

  private static Map<Path, Long> modificationTimes(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.collect(Collectors.toMap(file -> file, file -> file.toFile().lastModified()));
    }
  }
}
