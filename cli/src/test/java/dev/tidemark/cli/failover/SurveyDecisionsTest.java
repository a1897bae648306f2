package dev.tidemark.cli.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.monitor.CommitLatency;
import dev.tidemark.monitor.LeaderSummary;
import dev.tidemark.monitor.LeaderlessLog;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.replica.stats.Throughput;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.diagnosis.Doctor;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ControllerReport;
import dev.tidemark.server.survey.Survey;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.junit.jupiter.api.Test;

/** Decisions on states that are hard to reproduce in a real cluster. */
class SurveyDecisionsTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final List<Integer> IDS = List.of(1, 2, 3, 4);

  private final Map<Integer, BrokerReport> reports = new TreeMap<>();

  private void report(
      int id, long highWatermark, long end, LeaderlessLog log, double p99Ms, long freePercent) {
    var replica =
        new ReplicaStatus(
            "t",
            0,
            log == null ? 1 : -1,
            5,
            0,
            highWatermark,
            highWatermark,
            end,
            0,
            0,
            false,
            null,
            log,
            null,
            null);
    var summary =
        new LeaderSummary(
            0, Throughput.ZERO, new CommitLatency(1, p99Ms, p99Ms, 1, 1), List.of(), List.of());
    var disk =
        new DescribeLogDirsResponseData.DescribeLogDirsResult()
            .setTotalBytes(100)
            .setUsableBytes(freePercent);
    reports.put(
        id,
        new BrokerReport(
            new Node(id, "", 0),
            Map.of("tidemark.leader.lease", "on"),
            List.of(disk),
            new ReplicationSnapshot(
                id,
                0,
                true,
                summary,
                List.of(replica),
                false,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                0,
                List.of(),
                null,
                null,
                List.of(),
                null,
                List.of())));
  }

  private Survey survey(int leader, List<Integer> isr) {
    return new Survey(
        true,
        IDS.stream().map(id -> new Node(id, "", 0)).toList(),
        Map.of(PARTITION, new PartitionFacts(0, leader, 5, IDS, isr, List.of())),
        Map.of("t", Map.of()),
        reports,
        Map.of(),
        new ControllerReport(9, List.of(9), List.of(), Map.of()),
        false);
  }

  @Test
  void theLongestInSyncLogIsPromoted() {
    report(2, 5, 5, null, 1, 50);
    report(3, 5, 7, null, 1, 50);
    report(4, 5, 9, null, 1, 50);
    Survey survey = survey(1, List.of(1, 2, 3));

    assertThat(FailoverPlan.ofBroker(survey, 1, null).moves())
        .extracting(FailoverPlan.Move::to)
        .containsExactly(3);
    assertThat(FailoverPlan.ofPartition(survey, PARTITION, 4).blockers())
        .singleElement()
        .asString()
        .contains("choose from [2, 3]");
  }

  @Test
  void aLongerLogThatDivergedLosesCommittedRecords() {
    report(2, 4, 20, new LeaderlessLog(List.of(new EpochStart(0, 0)), 0, 20), 1, 50);
    report(
        3,
        9,
        10,
        new LeaderlessLog(List.of(new EpochStart(0, 0), new EpochStart(2, 4)), 2, 10),
        1,
        50);

    assertThat(FailoverPlan.ofPartition(survey(-1, List.of()), PARTITION, null).candidates())
        .containsExactly(new Candidate(3, 2, 10, 9, 16, 0), new Candidate(2, 0, 20, 4, 6, 5));
  }

  @Test
  void fullDisksAndSlowCommitsAreFound() {
    report(1, 0, 0, null, 1, 16);
    report(2, 0, 0, null, 1, 15);
    report(3, 0, 0, null, 1, 0);
    report(4, 0, 0, null, 2_000, 50);

    assertThat(Doctor.examine(survey(1, IDS), Map.of(), List.of(), List.of()).findings())
        .filteredOn(one -> one.subject().startsWith("broker"))
        .extracting(Finding::severity, Finding::check, Finding::subject)
        .containsExactly(
            tuple(Severity.CRITICAL, "disk-full", "broker 3"),
            tuple(Severity.WARNING, "disk-full", "broker 2"),
            tuple(Severity.WARNING, "commit-latency", "broker 4"));
  }
}
