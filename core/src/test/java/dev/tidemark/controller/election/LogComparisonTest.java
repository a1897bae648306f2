package dev.tidemark.controller.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ReplicaReport;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.Test;

class LogComparisonTest {
  private static final int LEADERLESS_EPOCH = 9;

  /** {@code epochs} has one digit per record. */
  private static ReplicaReport log(String epochs, long highWatermark) {
    List<EpochStart> starts =
        epochs
            .chars()
            .distinct()
            .mapToObj(digit -> new EpochStart(digit - '0', epochs.indexOf(digit)))
            .toList();
    return new ReplicaReport(
        Uuid.ONE_UUID,
        0,
        LEADERLESS_EPOCH,
        ReplicaReport.Status.ONLINE,
        0,
        epochs.length(),
        highWatermark,
        starts);
  }

  private static ReplicaReport lost(long highWatermark) {
    return new ReplicaReport(
        Uuid.ONE_UUID,
        0,
        LEADERLESS_EPOCH,
        ReplicaReport.Status.LOST,
        0,
        0,
        highWatermark,
        List.of());
  }

  /** Broker 3 was the last leader. */
  private static LogComparison of(ReplicaReport... reports) {
    return new LogComparison(List.of(1, 2, 3), List.of(3), id -> reports[id - 1]);
  }

  @Test
  void theLongestOfMatchingLogsLeads() {
    assertThat(of(log("001", 0), log("0011", 0), log("", 0)).safeLeaders()).containsExactly(2);
    assertThat(of(log("01", 2), log("01", 0), lost(2)).safeLeaders()).containsExactly(1, 2);
  }

  @Test
  void aReplicaThatIsSilentOrUnreadableIsAwaited() {
    LogComparison logs = of(lost(0).asUnavailable(), null, log("0", 1));

    assertThat(logs.safeLeaders()).isEmpty();
    assertThat(logs.missing()).containsExactly(1, 2);
    assertThat(logs.ranked()).containsExactly(3, 2, 1);
    assertThat(logs.describe())
        .isEqualTo(
            "broker 1 cannot open its log; broker 2 has not reported; broker 3 has epoch 0, LEO 1, HW 1");
  }

  @Test
  void aNewerEpochBeatsALongerUncommittedTail() {
    assertThat(of(log("0000", 1), log("08", 1), lost(0)).safeLeaders()).containsExactly(2);
    assertThat(of(log("0000", 1), log("02", 2), lost(0)).safeLeaders()).containsExactly(2);
  }

  @Test
  void aNewerEpochLosesToOlderRecordsThatWereCommittedAfterIt() {
    assertThat(of(log("02", 1), log("00", 2), lost(0)).safeLeaders()).containsExactly(2);
    assertThat(of(log("02", 1), lost(0), log("00", 0)).safeLeaders()).containsExactly(3);
  }

  @Test
  void anOperatorDecidesWhenEitherBranchMayBeCommitted() {
    assertThat(of(log("00", 1), log("02", 1), lost(0)).safeLeaders()).isEmpty();
    LogComparison both = of(log("000", 3), log("08", 2), lost(0));
    assertThat(both.safeLeaders()).isEmpty();
    assertThat(both.ranked()).containsExactly(2, 1, 3);
  }

  @Test
  void anOperatorDecidesWhenOnlyADamagedLogHadCommittedRecords() {
    assertThat(of(log("0", 1), log("0", 1), lost(2)).safeLeaders()).isEmpty();
  }

  @Test
  void reportsSurviveTheWireAndMalformedOnesAreRejected() {
    List<ReplicaReport> reports = List.of(log("0025", 3), lost(7));
    BrokerHeartbeatRequestData request =
        ReplicaReportsField.put(new BrokerHeartbeatRequestData(), reports);
    assertThat(ReplicaReportsField.get(request)).isEqualTo(reports);

    request
        .unknownTaggedFields()
        .replaceAll(field -> new RawTaggedField(field.tag(), Arrays.copyOf(field.data(), 60)));
    assertThatThrownBy(() -> ReplicaReportsField.get(request))
        .isInstanceOf(RejectedException.class);
  }

  @Test
  void amongEqualLogsTheOneThatHasAppliedADeletionLeads() {
    ReplicaReport emptied =
        new ReplicaReport(
            Uuid.ONE_UUID, 0, LEADERLESS_EPOCH, ReplicaReport.Status.ONLINE, 2, 2, 2, List.of());

    assertThat(of(log("00", 2), emptied, lost(0)).safeLeaders()).containsExactly(2, 1);
  }

  @Test
  void aLastLeaderThatWasRestoredToAnAbandonedBranchLoses() {
    assertThat(of(log("088", 2), log("08", 1), log("00", 1)).safeLeaders()).containsExactly(1);
  }

  @Test
  void aLogThatAloneStartsAboveTheCommittedStartComesLast() {
    ReplicaReport emptied =
        new ReplicaReport(
            Uuid.ONE_UUID, 0, LEADERLESS_EPOCH, ReplicaReport.Status.ONLINE, 2, 2, 2, List.of());
    IntFunction<ReplicaReport> reports = id -> id == 1 ? emptied : log("00", 2);

    assertThat(of(emptied, log("00", 2), log("00", 2)).safeLeaders()).containsExactly(2, 3, 1);
    assertThat(of(log("00", 2), emptied, emptied).safeLeaders()).containsExactly(2, 3, 1);
    assertThat(new LogComparison(List.of(1, 2), List.of(2), reports).safeLeaders())
        .containsExactly(2, 1);
    assertThat(new LogComparison(List.of(3, 2, 1), List.of(1), reports).safeLeaders())
        .containsExactly(1, 3, 2);
  }
}
