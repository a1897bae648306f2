package dev.tidemark.server.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.monitor.CommitLatency;
import dev.tidemark.monitor.DiskTrend;
import dev.tidemark.monitor.LeaderSummary;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.stats.Throughput;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ControllerReport;
import dev.tidemark.server.survey.Survey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.junit.jupiter.api.Test;

class DiskAndClockChecksTest {
  private static final long MB = 1_000_000;

  private DiskTrend trend = new DiskTrend("/data", 0, 0);
  private long clockSkewMs;
  private String policy = "delete";
  private long closedMb;
  private List<OverdueRemoval> overdue = List.of();

  /** A volume of 1,000 MB with one partition. */
  private List<Observation> check(long freeMb, long partitionMb) {
    Node node = new Node(1, "", 0);
    var topic =
        new DescribeLogDirsTopic()
            .setName("orders")
            .setPartitions(
                List.of(new DescribeLogDirsPartition().setPartitionSize(partitionMb * MB)));
    PrivateField.CLOSED_BYTES.putLong(topic.partitions().get(0), closedMb * MB);
    var dir =
        new DescribeLogDirsResult()
            .setLogDir("/data")
            .setTotalBytes(1_000 * MB)
            .setUsableBytes(freeMb * MB)
            .setTopics(List.of(topic));
    var snapshot =
        new ReplicationSnapshot(
            1,
            0,
            true,
            new LeaderSummary(
                0, Throughput.ZERO, new CommitLatency(0, 0, 0, 0, 0), List.of(), List.of()),
            List.of(),
            false,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            clockSkewMs,
            List.of(trend),
            null,
            null,
            overdue,
            null,
            List.of());
    Survey survey =
        new Survey(
            true,
            List.of(node),
            Map.of(),
            Map.of("orders", Map.of("cleanup.policy", policy, "segment.bytes", "" + 10 * MB)),
            Map.of(1, new BrokerReport(node, Map.of(), List.of(dir), snapshot)),
            Map.of(),
            new ControllerReport(1, List.of(1), List.of(), Map.of()),
            false);
    List<Observation> found = new ArrayList<>();
    NodeChecks.run(survey, found, found);
    return found;
  }

  private Finding finding(long freeMb, long partitionMb) {
    List<Observation> found = check(freeMb, partitionMb);
    assertThat(found).hasSize(1);
    return found.get(0).finding();
  }

  @Test
  void aFillingDiskIsReportedEarlyWithTheTimeLeft() {
    trend = new DiskTrend("/data", MB, 60 * MB);

    assertThat(finding(600, 400).problem())
        .contains("40 % full", "1 MB/s", "full in 10 min", "orders");
  }

  @Test
  void aShortOrPastBurstIsNoFinding() {
    trend = new DiskTrend("/data", MB, 5 * MB);
    assertThat(check(600, 400)).isEmpty();

    trend = new DiskTrend("/data", 0, 400 * MB);
    assertThat(check(600, 400)).isEmpty();
  }

  @Test
  void retentionBytesIsAdvisedOnlyIfThereAreOlderSegments() {
    assertThat(finding(0, 900).remedy())
        .contains("retention.bytes=0")
        .doesNotContain("lower its retention");

    closedMb = 700;
    assertThat(finding(0, 900).remedy()).contains("retention.bytes", "700 MB");
  }

  @Test
  void retentionIsNotAdvisedForACompactedTopicOrForOtherFiles() {
    assertThat(finding(0, 1).remedy()).contains("other files").doesNotContain("retention");

    policy = "compact";
    assertThat(finding(0, 900).remedy()).doesNotContain("retention.ms", "retention.bytes");
  }

  @Test
  void theTopicIsNamedOnlyToUsersWhoMayDescribeIt() {
    assertThat(check(0, 900).get(0).seenWith(any -> false).finding().toString())
        .doesNotContain("orders");
  }

  @Test
  void aBrokerWithAWrongClockIsNamed() {
    clockSkewMs = 8 * 86_400_000L - 20;

    assertThat(finding(900, 1).toString()).contains("clock-skew", "broker 1", "8 days ahead");
  }

  @Test
  void aRemovalIsReportedWithItsCauseOnceItIsAnHourOverdue() {
    overdue = List.of(new OverdueRemoval("orders", 3, true, 3_599_000, "CLEANER_DISABLED"));
    assertThat(check(900, 1)).isEmpty();

    overdue = List.of(new OverdueRemoval("orders", 3, true, 18_000_000, "CLEANER_DISABLED"));
    assertThat(finding(900, 1).toString())
        .contains("removal-overdue", "Compaction of orders-3", "for 5 h", "log.cleaner.enable");
    assertThat(check(900, 1).get(0).seenWith(any -> false).finding().toString())
        .doesNotContain("orders");
  }

  @Test
  void anObstacleOfALaterReleaseIsReportedAsAFailure() {
    overdue = List.of(new OverdueRemoval("orders", 3, false, 18_000_000, "NEW"));
    assertThat(finding(900, 1).problem()).contains("Retention of orders-3", "failing");
  }

  @Test
  void theGrowthOfOtherFilesIsNotExtrapolated() {
    trend = new DiskTrend("/data", MB, 60 * MB);

    assertThat(check(600, 0)).isEmpty();
  }
}
