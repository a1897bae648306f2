package dev.tidemark.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.protocol.field.SoftwareVersionField;
import dev.tidemark.server.Version;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class NodeVersionsTest {
  @TempDir Path directory;
  private final List<BrokerProcess> nodes = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    nodes.forEach(BrokerProcess::crash);
    for (BrokerProcess node : nodes) {
      node.kill();
    }
  }

  @Test
  void nodesReportTheVersionOfTheBuild() {
    assertThat(SoftwareVersionField.CURRENT).isEqualTo(Version.current());
  }

  @Test
  void commandsAndMetricsShowBrokersAndASeparateController() throws Exception {
    String controller = "127.0.0.1:" + FreePorts.take(1).get(0);
    var format = new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, "");
    for (int id = 1; id <= 3; id++) {
      nodes.add(
          BrokerProcess.start(
              Map.of(
                  "node.id",
                  "" + id,
                  "process.roles",
                  id == 1 ? "controller" : "broker",
                  "listeners",
                  id == 1 ? "CONTROLLER://" + controller : "PLAINTEXT://127.0.0.1:0",
                  "controller.listener.names",
                  "CONTROLLER",
                  "controller.quorum.bootstrap.servers",
                  controller,
                  "tidemark.http.listener",
                  "127.0.0.1:0",
                  "log.dirs",
                  directory.resolve("node" + id).toString()),
              format));
    }
    String current = Version.current();
    assertThat(versions("quorum")).containsExactly(current, current, current);
    assertThat(Http.get("http://127.0.0.1:" + nodes.get(0).httpPort() + "/metrics").body())
        .contains("tidemark_build_info{version=\"" + current + "\"} 1");

    nodes.remove(2).stop();

    assertThat(versions("broker list")).containsExactly(current, "unreachable");
    assertThat(run("broker list")).contains("VERSION", current, "unreachable");
    assertThat(run("quorum")).contains("VERSION", current);
  }

  private String run(String line) {
    return CommandUnderTest.against("127.0.0.1:" + nodes.get(1).port(), "", line)
        .requireSuccess()
        .out();
  }

  private List<String> versions(String line) throws IOException {
    return new ObjectMapper().readTree(run(line + " --format json")).findValuesAsText("version");
  }

  @Test
  @Timeout(15)
  void frozenNodesCostOneTimeoutTogether() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      List<Node> frozen = new ArrayList<>();
      for (int id = 0; id < 20; id++) {
        frozen.add(new Node(id, silent.getInetAddress().getHostAddress(), silent.getLocalPort()));
      }

      NodeVersions versions = new NodeVersions(Caller.PLAINTEXT, frozen, List.of());

      assertThat(frozen).map(node -> versions.of(node.id())).containsOnly("unreachable");
    }
  }

  @Test
  void aNodeWithoutTheFieldIsAnOldReleaseOrNotTidemark() {
    var response = new ApiVersionsResponseData();
    Caller caller =
        (host, port, frame, timeoutMs) ->
            RequestUtils.serialize(new ResponseHeaderData(), (short) 0, response, (short) 4);
    List<Node> node = List.of(new Node(1, "127.0.0.1", 1));
    assertThat(new NodeVersions(caller, node, List.of()).of(1)).isEqualTo("unknown");

    response
        .supportedFeatures()
        .add(new ApiVersionsResponseData.SupportedFeatureKey().setName("tidemark.version"));

    assertThat(new NodeVersions(caller, node, List.of()).of(1)).isEqualTo("0.1.0");
  }
}
