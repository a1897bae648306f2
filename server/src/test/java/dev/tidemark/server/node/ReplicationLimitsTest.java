package dev.tidemark.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower joins the ISR of a leader whose clients have used up every limit. */
@Tag("slow")
@Tag("limits")
class ReplicationLimitsTest {
  private static final int PARTITIONS = 6;

  @TempDir Path directory;
  private final String clusterId = Uuid.randomUuid().toString();
  private final ArrayDeque<AutoCloseable> toClose = new ArrayDeque<>();
  private List<Integer> ports;
  private BrokerProcess leader;

  @BeforeEach
  void choosePorts() throws IOException {
    ports = FreePorts.take(2);
  }

  @AfterEach
  void closeAll() throws Exception {
    while (!toClose.isEmpty()) {
      toClose.pop().close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"max.connections", "max.connections.per.ip"})
  void connectionLimitsOfASharedListenerDoNotApply(String key) throws Exception {
    leaveFollowerBehind(10);
    restartLeader(Map.of(key, "1"));
    assertThat(isServed(leader.port())).isTrue();
    assertThat(isServed(ports.get(0))).as("a client of the controller").isTrue();

    start(2, Map.of());

    awaitFullIsr();
    assertThat(isServed(leader.port())).as("a second client").isFalse();
    assertThat(connect(leader.port()).getInputStream().read()).as("a silent client").isEqualTo(-1);
  }

  @Test
  void aSeparateInterBrokerListenerIsExemptFromMaxConnections() throws Exception {
    Map<String, String> config = new HashMap<>();
    config.put("inter.broker.listener.name", "INTERNAL");
    config.put("max.connections", "1");
    config.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:%d,INTERNAL://127.0.0.1:%d"
            .formatted(ports.get(0), ports.get(1)));
    config.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT");
    leader = start(1, config);

    assertThat(isServed(leader.port())).isTrue();
    assertThat(isServed(leader.port())).isFalse();
    assertThat(isServed(ports.get(1))).isTrue();
  }

  @Test
  void limitsOfRequestSizeMemoryAndIdleTimeDoNotApply() throws Exception {
    leaveFollowerBehind(900_000);
    Map<String, String> limits =
        Map.of(
            "socket.request.max.bytes",
            "50",
            "queued.max.request.bytes",
            "50",
            "connections.max.idle.ms",
            "250");
    restartLeader(limits);

    start(2, limits);

    awaitFullIsr();
  }

  private void leaveFollowerBehind(int recordBytes) throws Exception {
    leader = start(1, Map.of());
    start(2, Map.of());
    String bootstrap = "127.0.0.1:" + leader.port();
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    IntStream.range(0, PARTITIONS).forEach(partition -> replicas.put(partition, List.of(1, 2)));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      admin
          .createTopics(
              List.of(new NewTopic("t", replicas).configs(Map.of("min.insync.replicas", "1"))))
          .all()
          .get();
    }
    toClose.pop().close();
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      for (int partition : replicas.keySet()) {
        producer.send(new ProducerRecord<>("t", partition, null, new byte[recordBytes])).get();
      }
    }
  }

  private void restartLeader(Map<String, String> config) throws Exception {
    toClose.pop().close();
    leader = start(1, config);
  }

  private BrokerProcess start(int id, Map<String, String> more) throws Exception {
    String controller = "127.0.0.1:" + ports.get(0);
    Map<String, String> config =
        new HashMap<>(
            Map.of(
                "node.id",
                "" + id,
                "process.roles",
                id == 1 ? "broker,controller" : "broker",
                "listeners",
                "PLAINTEXT://127.0.0.1:0" + (id == 1 ? ",CONTROLLER://" + controller : ""),
                "controller.listener.names",
                "CONTROLLER",
                "controller.quorum.bootstrap.servers",
                controller,
                "initial.broker.registration.timeout.ms",
                "20000",
                "log.dirs",
                directory.resolve("node" + id).toString()));
    config.putAll(more);
    BrokerProcess node =
        BrokerProcess.start(
            config,
            new FormatOptions(
                clusterId,
                id == 1 ? FormatOptions.Voters.STANDALONE : FormatOptions.Voters.DEFAULT,
                ""));
    toClose.push(node::stop);
    return node;
  }

  private void awaitFullIsr() throws Exception {
    Await.until(
        "a full ISR",
        () ->
            leader.query(node ->
                node.applied().topics().getTopic("t").partitions().values().stream()
                    .allMatch(partition -> partition.isr.length == 2)));
  }

  private Socket connect(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    toClose.push(socket);
    socket.setSoTimeout(20_000);
    return socket;
  }

  private boolean isServed(int port) throws IOException {
    try {
      BrokerProcessTest.assertServed(connect(port));
      return true;
    } catch (EOFException | java.net.SocketException closed) {
      return false;
    }
  }
}
