package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three brokers and three separate controllers with the default timeouts repeatedly lose the active
 * controller. The producer does not retry, so every error counts.
 */
@Tag("nightly")
@Tag("cluster")
class ControllerFailoverIT {
  private static final int ROUNDS = Integer.getInteger("tidemark.failover.rounds", 20);
  private static final int CONTROLLERS = 3;
  private static final int BROKERS = 3;

  /** Covers an election, and the session in which every broker must reach the next controller. */
  private static final long OBSERVED_NS = TimeUnit.SECONDS.toNanos(6);

  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final Queue<String> failedWrites = new ConcurrentLinkedQueue<>();

  @AfterEach
  void killAll() throws InterruptedException {
    for (NodeUnderTest node : nodes) {
      node.kill();
    }
  }

  @Test
  void freezingOrKillingTheActiveControllerFencesNoBrokerAndFailsNoWrite() throws Exception {
    startNodes();
    String bootstrap =
        nodes.stream()
            .skip(CONTROLLERS)
            .map(NodeUnderTest::bootstrap)
            .collect(Collectors.joining(","));
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "acks",
            "all",
            "retries",
            0,
            "enable.idempotence",
            false);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        var producer =
            new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
      admin.createTopics(List.of(new NewTopic("t", BROKERS, (short) BROKERS))).all().get();
      Await.until("a write to every partition", () -> writeToAll(producer, "warm-up"));
      failedWrites.clear();

      for (int round = 1; round <= 2 * ROUNDS; round++) {
        boolean freezes = round % 2 == 1;
        String name = "round " + round + (freezes ? ", freeze" : ", kill");
        NodeUnderTest active = nodes.get(activeController(admin) - 1);
        if (freezes) {
          active.freeze();
        } else {
          active.kill();
        }
        for (long startNs = System.nanoTime(); System.nanoTime() - startNs < OBSERVED_NS; ) {
          if (!writeToAll(producer, name)) {
            break;
          }
        }

        assertThat(failedWrites).isEmpty();
        assertThat(activeController(admin)).as(name).isNotEqualTo(active.id());
        // Fencing would move a broker's leaderships, and each partition starts on a different
        // broker.
        assertThat(admin.describeTopics(List.of("t")).allTopicNames().get().get("t").partitions())
            .as(name)
            .allMatch(NodeCluster::isComplete)
            .allMatch(partition -> partition.leader().id() == partition.replicas().get(0).id());
        if (freezes) {
          active.thaw();
        } else {
          active.start();
        }
        awaitCaughtUp(admin, active);
      }
    }
    for (NodeUnderTest broker : nodes.subList(CONTROLLERS, nodes.size())) {
      assertThat(broker.log()).doesNotContain("has fenced broker");
    }
  }

  private void startNodes() throws Exception {
    NodeNetwork network = new DirectNetwork(CONTROLLERS + BROKERS);
    List<String> voters = new ArrayList<>();
    for (int id = 1; id <= CONTROLLERS + BROKERS; id++) {
      String role =
          id <= CONTROLLERS
              ? "controller\nlisteners=CONTROLLER://" + network.controller(id)
              : "broker\nlisteners=PLAINTEXT://" + network.clients(id);
      String configs =
          "process.roles=%s\ncontroller.quorum.bootstrap.servers=%s\nauto.leader.rebalance.enable=false\n"
              .formatted(role, network.controllers(CONTROLLERS));
      nodes.add(
          new NodeUnderTest(id, Installation.get().newDirectory("node-" + id), network, configs));
      if (id <= CONTROLLERS) {
        voters.add("%d@%s:%s".formatted(id, network.controller(id), Uuid.randomUuid()));
      }
    }
    String clusterId = Uuid.randomUuid().toString();
    List<Callable<Boolean>> formats = new ArrayList<>();
    for (NodeUnderTest node : nodes) {
      formats.add(() -> {
        if (node.id() <= CONTROLLERS) {
          node.format(clusterId, String.join(",", voters));
        } else {
          node.format(List.of("--cluster-id", clusterId));
        }
        return true;
      });
    }
    Together.call(formats);
    for (NodeUnderTest node : nodes) {
      node.start();
    }
    for (NodeUnderTest node : nodes) {
      node.awaitReady();
    }
  }

  /** Returns whether all writes succeeded. */
  private boolean writeToAll(KafkaProducer<String, String> producer, String round) {
    int failedBefore = failedWrites.size();
    for (int partition = 0; partition < BROKERS; partition++) {
      var _ =
          producer.send(
              new ProducerRecord<>("t", partition, null, round),
              (metadata, failure) -> {
                if (failure != null) {
                  failedWrites.add(round + ": " + failure);
                }
              });
    }
    producer.flush();
    return failedWrites.size() == failedBefore;
  }

  private static int activeController(Admin admin) throws Exception {
    return admin.describeMetadataQuorum().quorumInfo().get().leaderId();
  }

  /** The next fault needs all voters to be caught up. */
  private static void awaitCaughtUp(Admin admin, NodeUnderTest voter) throws Exception {
    long committed = admin.describeMetadataQuorum().quorumInfo().get().highWatermark();
    Await.until(
        "controller " + voter.id() + " to catch up",
        () ->
            admin.describeMetadataQuorum().quorumInfo().get().voters().stream()
                .anyMatch(one -> one.replicaId() == voter.id() && one.logEndOffset() >= committed));
  }
}
