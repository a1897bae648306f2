package dev.tidemark.server.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.monitor.CommitLatency;
import dev.tidemark.monitor.DiskTrend;
import dev.tidemark.monitor.LeaderSummary;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.Survey;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.BucketStatus.State;
import dev.tidemark.tier.RemoteStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.junit.jupiter.api.Test;

class RemoteChecksTest {
  private static final long MB = 1_000_000;
  private static final long OVERDUE_MS = ReplicaStatus.UPLOAD_OVERDUE_MS;

  /** A broker with 600 MB free, which leads orders-0. */
  private static List<Cause> causes(
      State state, String detail, RemoteStatus remote, long bytesPerSecond) {
    Node node = new Node(1, "", 0);
    var leader = new LeaderStatus(List.of(1), 1, false, Throughput.ZERO, 0, 0, List.of());
    var replica =
        new ReplicaStatus(
            "orders", 0, 1, 0, 50, 90, 90, 90, MB, 0, false, leader, null, null, remote);
    var snapshot =
        new ReplicationSnapshot(
            1,
            0,
            true,
            new LeaderSummary(
                0, Throughput.ZERO, new CommitLatency(0, 0, 0, 0, 0), List.of(), List.of()),
            List.of(replica),
            false,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            0,
            List.of(new DiskTrend("/data", bytesPerSecond, 0)),
            null,
            null,
            List.of(),
            new BucketStatus(state, detail, 180_000, "", ""),
            List.of());
    var dir =
        new DescribeLogDirsResult()
            .setLogDir("/data")
            .setTotalBytes(1_000 * MB)
            .setUsableBytes(600 * MB);
    var report = new BrokerReport(node, Map.of(), List.of(dir), snapshot);
    List<Observation> found = new ArrayList<>();
    RemoteChecks.run(
        new Survey(
            true, List.of(node), Map.of(), Map.of(), Map.of(1, report), Map.of(), null, false),
        found);
    return CauseGroup.of(found).stream().map(CauseGroup::summary).toList();
  }

  private static RemoteStatus overdue(long overdueMs) {
    return new RemoteStatus(0, 60, 5 * MB, MB, overdueMs, null, null, -1, false);
  }

  @Test
  void aFailingStoreExplainsItsOverdueUploadsAndComesWithTheTimeLeft() {
    List<Cause> causes =
        causes(State.UNAVAILABLE, "the secret access key is wrong", overdue(OVERDUE_MS), MB);

    assertThat(causes).hasSize(1);
    assertThat(causes.get(0).severity()).isEqualTo(Severity.CRITICAL);
    assertThat(causes.get(0).message())
        .contains("for 3 min", "secret access key is wrong.", "full in 10 min");
    assertThat(causes.get(0).consequences())
        .singleElement()
        .asString()
        .startsWith("remote-upload-overdue orders-0");
  }

  @Test
  void aSlowStoreIsReportedOnlyOnceAnUploadIsOverdue() {
    assertThat(causes(State.OK, "", overdue(OVERDUE_MS - 1), MB)).isEmpty();

    Cause cause = causes(State.OK, "", overdue(OVERDUE_MS), 0).get(0);
    assertThat(cause.severity()).isEqualTo(Severity.WARNING);
    assertThat(cause.message())
        .contains("1 MB are not in the bucket", "due for 5 min", "not filling");
  }

  @Test
  void aMissingObjectComesWithTheOffsetThatFollowsIt() {
    var remote = new RemoteStatus(0, 60, 5 * MB, 0, 0, "Object X is missing.", null, 20, false);

    Cause cause = causes(State.OK, "", remote, 0).get(0);

    assertThat(cause.severity()).isEqualTo(Severity.CRITICAL);
    assertThat(cause.remedy())
        .endsWith("tidemark topic delete-records orders --partition 0 --before 20");
  }
}
