package dev.tidemark.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code doctor} with bootstrap servers that are, or are not, one cluster. */
@Tag("slow")
@Tag("commands")
class SeveralClustersTest {
  @TempDir Path directory;
  private final List<BrokerProcess> nodes = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    for (BrokerProcess node : nodes) {
      node.kill();
    }
  }

  private String start(String clusterId, String listeners) throws Exception {
    BrokerProcess node =
        BrokerProcess.start(
            Map.of(
                "log.dirs",
                directory.resolve("node-" + nodes.size()).toString(),
                "listeners",
                listeners,
                "listener.security.protocol.map",
                "A:PLAINTEXT,B:PLAINTEXT"),
            new FormatOptions(clusterId, FormatOptions.Voters.DEFAULT, ""));
    nodes.add(node);
    return "127.0.0.1:" + node.port();
  }

  @ParameterizedTest
  @ValueSource(strings = {"second", "first"})
  void separateClustersAreCriticalAlsoWithTheSameId(String secondId) throws Exception {
    String first = start("first", "A://127.0.0.1:0");
    String second = start(secondId, "A://127.0.0.1:0");
    String both = first + "," + second;

    CommandUnderTest doctor = CommandUnderTest.against(both, "", "doctor");

    assertThat(doctor.exitCode()).isOne();
    assertThat(doctor.out()).contains("CRITICAL several-clusters", first, second, secondId);
    PrintedRemedies remedies =
        new PrintedRemedies(
            () -> CommandUnderTest.against(both, "", PrintedRemedies.DOCTOR).json());
    assertThat(remedies.follow("several-clusters", "broker list").requireSuccess().out())
        .contains(String.valueOf(nodes.get(1).port()));
  }

  @Test
  void twoListenersOfANodeAndAServerThatIsDownAreOneCluster() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    String second = "127.0.0.1:" + ports.get(0);
    String first = start("first", "A://127.0.0.1:0,B://" + second);
    String all = String.join(",", first, second, "127.0.0.1:" + ports.get(1));

    assertThat(CommandUnderTest.against(all, "", "doctor").requireSuccess().out())
        .contains("Findings: 0");
  }
}
