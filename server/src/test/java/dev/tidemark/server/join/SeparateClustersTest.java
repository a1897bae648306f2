package dev.tidemark.server.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.logdir.NewClusterPermit;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Machines that have each run as a single server, and whose configs then list each other. */
@Tag("slow")
@Tag("cluster")
class SeparateClustersTest {
  @TempDir Path directory;
  private JoiningNodes nodes;

  @BeforeEach
  void create() throws IOException {
    nodes = new JoiningNodes(directory);
  }

  @AfterEach
  void kill() throws Exception {
    nodes.killAll();
  }

  private Admin admin(int machine) {
    return Admin.create(Map.of("bootstrap.servers", nodes.client(machine)));
  }

  private void runAlone(int machine, String clusterId) throws Exception {
    BrokerProcess.format(
        nodes.configs(machine), new FormatOptions(clusterId, FormatOptions.Voters.DEFAULT, ""));
    nodes.start(machine);
    try (Admin admin = admin(machine)) {
      admin.createTopics(List.of(new NewTopic("of-" + machine, 1, (short) 1))).all().get();
    }
    nodes.kill(machine);
  }

  private String bothIn(String key) {
    return key + "=" + nodes.controller(1) + "," + nodes.controller(2);
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "the-same-id")
  void atMostOneServesAndTheOtherStaysOutUntilItIsEmptied(String clusterId) throws Exception {
    runAlone(1, clusterId);
    runAlone(2, clusterId);
    String form = bothIn("tidemark.form");

    List<Future<Integer>> starts = List.of(nodes.launch(1, form), nodes.launch(2, form));
    Await.until("both starts", () -> starts.stream().allMatch(Future::isDone));
    int out = nodes.isRunning(1) ? 2 : 1;
    int other = 3 - out;
    assertThatThrownBy(starts.get(out - 1)::get)
        .hasMessageContainingAll(nodes.controller(other), "empty their log directories");

    if (nodes.isRunning(other)) {
      nodes.kill(other);
    }
    assertThatThrownBy(() -> nodes.start(out, form))
        .as("a restart while the other cluster is down")
        .hasMessageContaining(nodes.controller(other));

    Utils.delete(nodes.disk(other).toFile());
    Future<Integer> emptied = nodes.launch(other, form);
    Await.until("the start of the node that is kept", () -> nodes.start(out, form) == 1);
    assertThat(JoiningNodes.idOf(emptied)).isEqualTo(2);
    try (Admin admin = admin(other)) {
      assertThat(admin.listTopics().names().get()).containsOnly("of-" + out);
    }
  }

  @Test
  void aClientAddressRevealsAClusterWithTheSameIdAndTheRemedyNeedsNoFounder() throws Exception {
    runAlone(1, "the-same-id");
    runAlone(2, "the-same-id");
    String join = "tidemark.join=" + nodes.client(1) + "," + nodes.client(2);
    nodes.start(1, join);
    assertThatThrownBy(() -> nodes.start(2, join)).hasMessageContaining("with the same id");

    // An empty node that is no founder opens no port, so it cannot show that it was emptied.
    nodes.loseDisk(1);
    Path conflict = nodes.disk(2).resolve("tidemark-separate-cluster");
    assertThatThrownBy(() -> nodes.start(2, join)).hasMessageContaining("delete " + conflict);
    Files.delete(conflict);

    assertThat(nodes.start(2, join)).isOne();
    assertThat(nodes.start(1, join)).isEqualTo(2);
  }

  @Test
  void aNodeThatIsListedUnderItsFormerNameIsNotItsOwnSeparateCluster() throws Exception {
    runAlone(1, null);
    String renamed = nodes.controller(1).replace("127.0.0.1", "localhost");

    assertThat(
            nodes.start(1, bothIn("tidemark.form"), "advertised.listeners=CONTROLLER://" + renamed))
        .isOne();
  }

  @Test
  void aClusterOfSeveralNodesIsNotHeldUpByAListedAddressThatWasReused() throws Exception {
    String form = bothIn("tidemark.form");
    NewClusterPermit.grant(new FileDirectory(nodes.disk(1)));
    nodes.startTogether(form, 1, 2);
    nodes.loseDisk(2);
    runAlone(2, null);
    nodes.start(2);
    nodes.kill(1);

    assertThat(nodes.start(1, form)).isOne();
  }

  @Test
  void bootstrapServersInAnotherClusterAreLoggedWhenTheyAppear() throws Exception {
    runAlone(1, null);
    runAlone(2, null);
    try (LogLines log = new LogLines()) {
      nodes.start(1, bothIn("controller.quorum.bootstrap.servers"));
      nodes.start(2);

      Await.until(
          "the error", () -> !log.with(nodes.controller(2) + " runs a separate cluster").isEmpty());
    }
  }
}
