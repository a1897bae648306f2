package dev.tidemark.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.server.call.Caller;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.ReplicaState;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.metadata.BrokerRegistration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A separate controller, and a broker whose client listener is advertised at an unreachable port.
 */
class InterBrokerListenerTest {
  @TempDir Path directory;
  private final String clusterId = Uuid.randomUuid().toString();
  private List<Integer> ports;
  private BrokerProcess controller;
  private BrokerProcess broker;

  @BeforeEach
  void startBoth() throws Exception {
    ports = FreePorts.take(3);
    controller = startController();
    broker =
        start(
            2,
            Map.of(
                "process.roles",
                "broker",
                "listeners",
                "EXTERNAL://127.0.0.1:0,INTERNAL://127.0.0.1:" + ports.get(1),
                "advertised.listeners",
                "EXTERNAL://127.0.0.1:" + ports.get(2),
                "inter.broker.listener.name",
                "INTERNAL",
                "listener.security.protocol.map",
                "EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"));
  }

  @AfterEach
  void stopBoth() throws Exception {
    if (broker != null) {
      broker.kill();
    }
    controller.kill();
  }

  private BrokerProcess startController() throws Exception {
    return start(
        1,
        Map.of(
            "process.roles", "controller", "listeners", "CONTROLLER://127.0.0.1:" + ports.get(0)));
  }

  private BrokerProcess start(int id, Map<String, String> own) throws Exception {
    Map<String, String> config = new HashMap<>(own);
    config.put("node.id", "" + id);
    config.put("tidemark.data.shards", "1"); // the Fetch requests here name no shard
    config.put("controller.listener.names", "CONTROLLER");
    config.put("controller.quorum.bootstrap.servers", "127.0.0.1:" + ports.get(0));
    config.put("log.dirs", directory.resolve("node" + id).toString());
    return BrokerProcess.start(
        config, new FormatOptions(clusterId, FormatOptions.Voters.DEFAULT, ""));
  }

  private static FetchResponseData fetchAsFollower(int port) throws IOException {
    FetchRequestData request =
        new FetchRequestData()
            .setSessionEpoch(0)
            .setReplicaState(new ReplicaState().setReplicaId(3).setReplicaEpoch(1));
    return (FetchResponseData) Caller.PLAINTEXT.call("127.0.0.1", port, request, 15);
  }

  @Test
  void onlyTheInterBrokerListenerOpensFollowerSessions() throws IOException {
    assertThat(fetchAsFollower(ports.get(1)).sessionId()).isPositive();
    assertThat(fetchAsFollower(broker.port()).sessionId()).isZero();
  }

  @Test
  void theControllerProbesTheListenerThatTheBrokerRegistered() throws Exception {
    BrokerRegistration registration = broker.query(node -> node.applied().cluster().broker(2));

    assertThat(InterBrokerListener.of(registration, "").port()).isEqualTo(ports.get(1));
  }
}
