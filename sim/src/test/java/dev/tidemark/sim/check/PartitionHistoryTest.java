package dev.tidemark.sim.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Each anomaly that Jepsen's tests check is detected in the clients' results. */
class PartitionHistoryTest {
  private static final LostRecords NOTHING_LOST = new LostRecords("t", 0);

  private final PartitionHistory history = new PartitionHistory(0);

  private static List<StoredRecord> log(String... keys) {
    List<StoredRecord> records = new ArrayList<>();
    for (String key : keys) {
      records.add(new StoredRecord(records.size(), key, "a test"));
    }
    return records;
  }

  private void readAll(List<StoredRecord> records) {
    records.forEach(record -> history.seen(record.offset(), record.key()));
  }

  @Test
  void aLogThatMatchesTheClientsResultsIsValid() {
    history.acknowledged(0, "a-0");
    history.acknowledged(1, "a-1");
    history.epochStarts(1, 4, 0, 0);
    history.acknowledgedByLeader(1, 2, "b-0");
    readAll(log("a-0", "a-1", "b-0"));

    assertThat(history.verify(log("a-0", "a-1", "b-0"), NOTHING_LOST)).isEmpty();
    assertThat(history.anomalies()).isEmpty();
  }

  @Test
  void twoRecordsAtOneOffsetAreInconsistent() {
    history.seen(0, "a-0");
    history.seen(0, "b-0");

    assertThat(history.anomalies()).isEqualTo(Map.of(Anomaly.INCONSISTENT_OFFSETS, 1));
  }

  @Test
  void aMissingAcknowledgedRecordIsALostWrite() {
    history.acknowledged(1, "a-1");

    assertThat(history.verify(log("a-0"))).singleElement().asString().contains("lost-write");
  }

  @Test
  void aRecordThatIsStoredTwiceIsADuplicate() {
    assertThat(history.verify(log("a-0", "a-0"))).isNotEmpty();
    assertThat(history.anomalies()).containsEntry(Anomaly.DUPLICATE, 1);
  }

  @Test
  void aReaderMustGetTheNextRecord() {
    history.read(3, 3);
    assertThat(history.anomalies()).isEmpty();

    history.read(3, 5);
    history.read(3, 2);
    assertThat(history.anomalies())
        .isEqualTo(Map.of(Anomaly.POLL_SKIP, 1, Anomaly.NONMONOTONIC_POLL, 1));
  }

  @Test
  void aWritersRecordsMustBeStoredInOrder() {
    assertThat(history.verify(log("a-1", "a-0"))).isNotEmpty();
    assertThat(history.anomalies()).isEqualTo(Map.of(Anomaly.NONMONOTONIC_SEND, 1));
  }

  /** Of several batches in flight, the first may be acknowledged last. */
  @Test
  void acknowledgmentsMayArriveInAnyOrder() {
    history.acknowledged(1, "a-1");
    history.acknowledged(0, "a-0");

    assertThat(history.verify(log("a-0", "a-1"))).isEmpty();
  }

  @Test
  void aRecordThatNoReaderReceivedIsUnseen() {
    history.seen(0, "a-0");

    assertThat(history.verify(log("a-0", "a-1"), NOTHING_LOST)).hasSize(1);
    assertThat(history.anomalies()).isEqualTo(Map.of(Anomaly.UNSEEN, 1));
  }

  @Test
  void anAcksOneRecordMayBeLostOnlyIfALostTailReportsIt() {
    List<StoredRecord> records = log("a-0");
    readAll(records);
    history.epochStarts(1, 4, 0, 0);
    history.acknowledgedByLeader(1, 1, "b-0");
    LostRecords told = new LostRecords("t", 0);
    told.add(new LostRecords.Range(1, 4, 1, 2));

    assertThat(history.verify(records, told)).isEmpty();
    assertThat(history.verify(records, NOTHING_LOST))
        .singleElement()
        .asString()
        .contains("no lost tail lists it");
  }

  @Test
  void recordsDeletedByRequestAreNotALoss() {
    history.acknowledged(0, "a-0");
    history.acknowledged(1, "a-1");
    history.mayDeleteBelow(1);
    history.seen(1, "a-1");

    history.setFinalStartOffset(1);

    assertThat(history.mayBeDeleted(0)).isTrue();
    assertThat(history.mayBeDeleted(1)).isFalse();
    assertThat(history.verify(List.of(new StoredRecord(1, "a-1", "a test")), NOTHING_LOST))
        .isEmpty();
  }

  @Test
  void theLogStartMayNotExceedTheRequestedDeletion() {
    history.mayDeleteBelow(1);

    history.setFinalStartOffset(2);

    assertThat(history.verify(List.of()))
        .singleElement()
        .asString()
        .contains("starts at 2, but deletion");
  }

  @Test
  void aResponseThatArrivesAfterARestartBelongsToTheEpochInWhichItWasSent() {
    history.epochStarts(1, 4, 0, 0);
    history.epochStarts(1, 6, 0, 200);
    history.acknowledgedByLeader(1, 0, "b-0", 100);
    LostRecords lost = new LostRecords("t", 0);
    lost.add(new LostRecords.Range(1, 4, 0, 1));

    assertThat(history.verify(List.of(), lost)).isEmpty();
  }

  @Test
  void aLostTailOfAnotherBrokerOrEpochExplainsNoLoss() {
    PartitionHistory own = new PartitionHistory(0);
    own.epochStarts(1, 4, 0, 0);
    own.acknowledgedByLeader(1, 0, "b-0");
    LostRecords others = new LostRecords("t", 0);
    others.add(new LostRecords.Range(2, 4, 0, 9));
    others.add(new LostRecords.Range(1, 3, 0, 9));

    assertThat(own.verify(List.of(), others))
        .singleElement()
        .asString()
        .contains("no lost tail lists it");
  }
}
