package dev.tidemark.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.healing.HealingStatus;
import dev.tidemark.logdir.WaitingCopy;
import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.monitor.CommitLatency;
import dev.tidemark.monitor.LeaderSummary;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.diagnosis.Doctor;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Some findings need work on a machine, and their commands only show its progress. These tests add
 * such findings to a real broker's report, and run the commands against that broker.
 */
@Tag("slow")
@Tag("commands")
class InspectionCommandsTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static LocalNodes nodes;
  private Survey survey;
  private final PrintedRemedies remedies =
      new PrintedRemedies(() ->
          JSON.valueToTree(
              Doctor.examine(survey, Map.of(), List.of(), List.of())
                  .withOptions(" -b " + nodes.address(1))));

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    nodes = new LocalNodes(directory, 1);
    nodes.start(1, 2);
    nodes.run("topic create orders --config min.insync.replicas=1").requireSuccess();
    nodes.run("produce orders", "first").requireSuccess();
  }

  @AfterAll
  static void stop() throws IOException {
    nodes.close();
  }

  @BeforeEach
  void takeSurvey() throws IOException {
    survey = Survey.take(new ClusterCalls(Caller.PLAINTEXT, "127.0.0.1", nodes.node(1).port()));
  }

  /** Replaces a field in broker 2's snapshot. */
  private void report(String field, Object value) throws IOException {
    BrokerReport real = survey.reports().get(2);
    ObjectNode snapshot = JSON.valueToTree(real.snapshot());
    snapshot.set(field, JSON.valueToTree(value));
    survey
        .reports()
        .put(
            2,
            new BrokerReport(
                real.node(),
                real.configs(),
                real.logDirs(),
                JSON.treeToValue(snapshot, ReplicationSnapshot.class)));
  }

  @Test
  void theCommandsForDisksRun() throws Exception {
    var disk = survey.reports().get(2).logDirs().get(0).setUsableBytes(0);
    WaitingCopy.putAll(List.of(new WaitingCopy("orders", 0, 1, false)), disk);
    assertThat(remedies.follow("disk-full", "log-dirs").out()).contains("node-");
    remedies.follow("repair-needs-space", "verify").requireSuccess();
    disk.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
    remedies.follow("log-dir-offline", "log-dirs").requireSuccess();
  }

  @Test
  void theCommandsForNodesRun() throws Exception {
    report("clockSkewMs", 3_600_000);
    report("failures", List.of("a bug"));
    report("serving", false);
    report("overdue", List.of(new OverdueRemoval("orders", 0, true, 7_200_000, "FAILURE")));
    report("healing", new HealingStatus(HealingStatus.BLOCKED, "", List.of("no space"), List.of()));
    assertThat(remedies.follow("clock-skew", "doctor").out()).contains("Brokers: 2.");
    remedies.follow("removal-overdue", "log-dirs").requireSuccess();
    remedies.follow("internal-error", "failover").requireSuccess();
    remedies.follow("lease-expired", "quorum").requireSuccess();
    remedies.follow("healing-blocked", "healing").requireSuccess();
  }

  @Test
  void theCommandForAFutureTimestampRuns() throws Exception {
    report(
        "overdue", List.of(new OverdueRemoval("orders", 0, false, 7_200_000, "FUTURE_TIMESTAMP")));
    String line = remedies.printed("removal-overdue", "topic delete-records");

    nodes
        .run(line.replace("TOPIC", "orders").replace("PARTITION", "0").replace("OFFSET", "0"))
        .requireSuccess();
  }

  @Test
  void theCommandsForWrongReplicasRun() throws Exception {
    report("damage", List.of(Map.of("topic", "orders")));
    report(
        "differences",
        Stream.of(ReplicaDifference.State.values())
            .map(state -> new ReplicaDifference("orders", 0, 2, 1, 0, state, 0))
            .toList());
    remedies.follow("damaged-replica", "verify").requireSuccess();
    remedies.follow("replica-differs", "verify").requireSuccess();
    remedies.follow("replica-differs", "lost-tail list").requireSuccess();
    remedies.follow("replica-unreadable", "verify").requireSuccess();
    remedies.follow("replica-repaired", "lost-tail list").requireSuccess();
  }

  @Test
  void theCommandsForSlowReplicationRun() throws Exception {
    var held = new FollowerStatus(1, true, 5, 4, 400, 10_000, Throughput.ZERO, 10_000);
    var leader =
        new LeaderStatus(List.of(1, 2), 2, false, Throughput.ZERO, 0, 10_000, List.of(held));
    report(
        "replicas",
        List.of(
            new ReplicaStatus(
                "orders",
                0,
                2,
                0,
                0,
                5,
                5,
                9,
                900,
                ReplicaStatus.FLAPPING_ELECTIONS,
                false,
                leader,
                null,
                null,
                null)));
    report(
        "summary",
        new LeaderSummary(
            0,
            Throughput.ZERO,
            new CommitLatency(0, 9_000, 9_000, 1, 9_000),
            List.of(),
            List.of()));
    remedies.follow("flapping-epoch", "failover").requireSuccess();
    for (String line :
        List.of(
            remedies.printed("stalled-high-watermark", "catch-up"),
            remedies.printed("apply-below-write", "catch-up"),
            remedies.printed("commit-latency", "catch-up"))) {
      nodes.runOn(1, line + " --sample 100ms").requireSuccess();
    }
  }

  @Test
  void theCommandForAnOfflinePartitionOfKafkaRuns() throws Exception {
    var offline =
        Map.of(
            new TopicPartition("orders", 0),
            new PartitionFacts(0, -1, 0, List.of(1), List.of(), List.of()));
    survey =
        new Survey(
            false,
            survey.brokers(),
            offline,
            survey.topicConfigs(),
            survey.reports(),
            Map.of(),
            survey.controller(),
            false);
    remedies.follow("offline", "topic describe").requireSuccess();
  }
}
