package dev.tidemark.fault;

import static dev.tidemark.process.TestSecurity.ADMIN;
import static dev.tidemark.process.TestSecurity.USER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Applies the four rolling restarts of docs/secure/security.md to a plaintext cluster under load.
 */
@Tag("nightly")
@Tag("security")
class RollingSecurityIT {
  private static final String TOPIC = "tides";
  private static final int PARTITIONS = 3;
  private static final int RECORDS_PER_STEP = 200;

  private final List<Writer> writers = new ArrayList<>();
  private List<Integer> ports;
  private NodeCluster cluster;
  private TestSecurity security;

  @Test
  void theClusterServesThroughoutAndLosesNothing() throws Exception {
    List<String> steps =
        Pattern.compile("(?s)```properties\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs/secure/security.md")))
            .results()
            .map(one -> one.group(1).replace("://:", "://host1:")) // only loopback
            .toList();
    assertThat(steps).hasSize(4);
    security = TestSecurity.create();
    try (NodeCluster started = NodeCluster.start(3)) {
      cluster = started;
      ports = FreePorts.take(9);
      try {
        secure(steps);
      } catch (Throwable e) {
        throw new AssertionError(cluster.logs(), e);
      } finally {
        writers.forEach(Writer::abandon);
      }
      cluster.stopAll();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        requireAcknowledgedRecords(partition);
      }
    }
  }

  private void secure(List<String> steps) throws Exception {
    cluster.admin().createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3))).all().get();
    cluster.awaitInSync(TOPIC);
    Writer plain = write("plain", Map.of("bootstrap.servers", cluster.bootstrap()));
    roll(steps.get(0), cluster.admin(), plain);
    roll(steps.get(1), cluster.admin(), plain);
    String asNode =
        "security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location=%1$s/node-1.pem\nssl.truststore.type=PEM\nssl.truststore.location=%1$s/ca.pem"
            .formatted(security.directory());
    for (String user : List.of(ADMIN, USER)) {
      run(asNode, TestSecurity.password(user) + "\n", "user set " + user);
    }
    cluster.awaitMetadata();
    String clients = String.join(",", address(1, 0), address(2, 0), address(3, 0));
    Writer secured = write("secured", security.clientConfigs(clients, USER));
    plain.stop();
    try (Admin admin = Admin.create(new HashMap<>(security.clientConfigs(clients, ADMIN)))) {
      roll(steps.get(2), admin, secured);
      run(asNode, "", "acl add --principal User:" + USER + " --producer --topic " + TOPIC);
      roll(steps.get(3), admin, secured);
      secured.stop();
      awaitInSync(admin);
    }
    assertThat(cluster.logs()).doesNotContain("is ignored", "Denied");
    try (Admin user = Admin.create(new HashMap<>(security.clientConfigs(clients, USER)))) {
      assertThatThrownBy(
              () -> user.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get())
          .hasMessageContaining("AuthorizationException");
    }
    for (String old : (cluster.bootstrap() + "," + cluster.controllers()).split(",", -1)) {
      int port = Integer.parseInt(old.substring(old.indexOf(':') + 1));
      assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
          .isInstanceOf(ConnectException.class);
    }
  }

  private void run(String configs, String input, String command) throws Exception {
    Path file = Files.createTempFile("client", ".properties");
    try {
      Files.writeString(file, configs);
      CommandUnderTest.against(address(1, 2), input, command + " --command-config " + file)
          .requireSuccess();
    } finally {
      Files.delete(file);
    }
  }

  private Writer write(String name, Map<String, String> connection) {
    writers.add(new Writer(name, connection, TOPIC, PARTITIONS, writers.size()));
    return writers.get(writers.size() - 1);
  }

  /** The address that stands for port 9192, 9193 or 9194 of a host on that page. */
  private String address(int id, int listener) {
    return "127.0.0.1:" + ports.get(3 * (id - 1) + listener);
  }

  private void roll(String step, Admin admin, Writer writer) throws Exception {
    for (NodeUnderTest node : cluster.nodes()) {
      int id = node.id();
      node.stop();
      awaitProgress(writer);
      node.configure(
          step.replace(
                  "host1:9193,host2:9193,host3:9193",
                  String.join(",", address(1, 1), address(2, 1), address(3, 1)))
              .replace("host1:9092", node.bootstrap())
              .replace("host1:9093", cluster.controllers().split(",", -1)[id - 1])
              .replace("host1:9192", address(id, 0))
              .replace("host1:9193", address(id, 1))
              .replace("host1:9194", address(id, 2))
              .replace("node-1.pem", "node-" + id + ".pem")
              .replace("/etc/tidemark", security.directory().toString()));
      node.start();
      node.awaitReady();
      awaitInSync(admin);
      awaitProgress(writer);
    }
  }

  private static void awaitInSync(Admin admin) throws Exception {
    Await.until(
        "a full ISR",
        () ->
            admin
                .describeTopics(List.of(TOPIC))
                .allTopicNames()
                .get()
                .get(TOPIC)
                .partitions()
                .stream()
                .allMatch(partition -> partition.isr().size() == 3));
  }

  private static void awaitProgress(Writer writer) throws Exception {
    int target = writer.acknowledged().size() + RECORDS_PER_STEP;
    Await.until("more acknowledged records", () -> writer.acknowledged().size() >= target);
  }

  private void requireAcknowledgedRecords(int partition) throws Exception {
    for (NodeUnderTest node : cluster.nodes()) {
      PartitionHistory history = new PartitionHistory(partition);
      for (Writer writer : writers) {
        assertThat(writer.failures()).isEmpty();
        writer.acknowledged().stream()
            .filter(one -> one.partition() == partition)
            .forEach(one -> one.addTo(history));
      }
      assertThat(history.verify(ReplicaFiles.read(node, TOPIC, partition).records())).isEmpty();
    }
  }
}
