package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.CommittedPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FetchAttemptTest {
  private static final Uuid TOPIC = LocalPartitions.TOPIC;

  private static final short SESSION_VERSION = 17;

  private final LocalPartitions local = new LocalPartitions();
  private PartitionLeader leader;

  @BeforeEach
  void host() throws IOException {
    leader = local.open(0, 3);
  }

  /** Appends one batch of exactly {@code bytes}. */
  private static void append(PartitionLeader to, int bytes) throws Exception {
    int fixed = Batches.plain(1_000_000, "").remaining();
    for (int length = Math.max(0, bytes - fixed - 8); ; length++) {
      ByteBuffer batch = Batches.plain(1_000_000, "x".repeat(length / 2));
      if (batch.remaining() >= bytes) {
        to.append(batch, AppendOrigin.CLIENT);
        return;
      }
    }
  }

  private static PartitionFetch wanted(int partition, long offset, int maxBytes) {
    return wanted(partition, offset, maxBytes, -1, -1);
  }

  private static PartitionFetch wanted(
      int partition, long offset, int maxBytes, int leaderEpoch, int lastFetchedEpoch) {
    return new PartitionFetch(
        new PartitionFetch.Key(null, TOPIC, partition),
        offset,
        leaderEpoch,
        lastFetchedEpoch,
        maxBytes);
  }

  private FetchAttempt attempt(int maxBytes, boolean readCommitted) {
    return new FetchAttempt(
        local.partitions,
        new ConsumerFetch(
            new FetchReader(readCommitted, SESSION_VERSION, "", false, FetchReader.Purpose.RECORDS),
            List.of(),
            0,
            maxBytes,
            0),
        ReplicaSelector.LEADER,
        replica -> Errors.NONE);
  }

  private PartitionData fetch(int maxBytes, PartitionFetch wanted) {
    FetchAttempt attempt = attempt(maxBytes, false);
    attempt.readAll(List.of(wanted));
    return attempt.parts().get(0).data();
  }

  @Test
  void anOversizedFirstBatchIsReturnedAndThenTheByteLimitApplies() throws Exception {
    append(leader, 900);
    long second = leader.log().logEndOffset();
    append(leader, 300);
    append(leader, 300);
    int first = FetchResponse.recordsSize(fetch(500, wanted(0, 0, 1 << 20)));
    assertThat(first).isBetween(900, 910);
    int next = FetchResponse.recordsSize(fetch(500, wanted(0, second, 1 << 20)));
    assertThat(next).isBetween(300, 310);
  }

  @Test
  void onlyTheFirstPartitionMayExceedTheByteLimit() throws Exception {
    PartitionLeader other = local.open(1, 0);
    append(leader, 900);
    append(other, 900);
    FetchAttempt attempt = attempt(500, false);
    attempt.readAll(List.of(wanted(0, 0, 500), wanted(1, 0, 500)));
    assertThat(FetchResponse.recordsSize(attempt.parts().get(0).data())).isGreaterThan(500);
    assertThat(FetchResponse.recordsSize(attempt.parts().get(1).data())).isZero();
    assertThat(attempt.respondNow()).isTrue();
  }

  @Test
  void aFetchThatReachesItsByteLimitDoesNotWaitForMore() throws Exception {
    append(leader, 300);
    append(leader, 300);
    FetchAttempt cut = attempt(1 << 20, false);
    cut.readAll(List.of(wanted(0, 0, 400)));
    assertThat(cut.respondNow()).isTrue();
    FetchAttempt whole = attempt(1 << 20, false);
    whole.readAll(List.of(wanted(0, 0, 1 << 20)));
    assertThat(whole.respondNow()).isFalse();
  }

  @Test
  void aFetchWithAnotherLeaderEpochIsRejected() {
    assertThat(fetch(500, wanted(0, 0, 500, 2, -1)).errorCode())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
    assertThat(fetch(500, wanted(0, 0, 500, 4, -1)).errorCode())
        .isEqualTo(Errors.UNKNOWN_LEADER_EPOCH.code());
    assertThat(fetch(500, wanted(0, 0, 500, 3, -1)).errorCode()).isEqualTo(Errors.NONE.code());
  }

  @Test
  void aDivergedFetcherGetsTheEndOffsetOfItsEpoch() throws Exception {
    append(leader, 100);
    PartitionData data = fetch(500, wanted(0, 5, 500, -1, 3));
    assertThat(FetchResponse.isDivergingEpoch(data)).isTrue();
    assertThat(data.divergingEpoch().epoch()).isEqualTo(3);
    assertThat(data.divergingEpoch().endOffset()).isEqualTo(1);
    assertThat(FetchResponse.recordsSize(data)).isZero();
  }

  @Test
  void offsetsOutsideTheLogAndUnknownTopicsAreErrorsThatDoNotWait() {
    FetchAttempt attempt = attempt(500, false);
    PartitionFetch unknown =
        new PartitionFetch(new PartitionFetch.Key(null, new Uuid(9, 9), 0), 0, 0, 0, 0);
    attempt.readAll(List.of(wanted(0, 99, 500), unknown, wanted(7, 0, 500)));
    assertThat(attempt.parts().stream().map(part -> Errors.forCode(part.data().errorCode())))
        .containsExactly(
            Errors.OFFSET_OUT_OF_RANGE, Errors.UNKNOWN_TOPIC_ID, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(attempt.respondNow()).isTrue();
  }

  @Test
  void anOffsetBelowTheLogStartIsOutOfRangeAlsoWhenTheEpochDiverges() throws Exception {
    // KAFKA-12996
    append(leader, 100);
    append(leader, 100);
    leader.log().retention().advanceLogStartOffset(1, 2);
    assertThat(fetch(500, wanted(0, 0, 500, -1, 2)).errorCode())
        .isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
  }

  @Test
  void anOffsetBelowTheLogStartIsOutOfRangeEvenWithAnUnknownLastFetchedEpoch() throws Exception {
    // KAFKA-12996
    PartitionLeader other = local.open(1, 1);
    append(other, 100);
    append(other, 100);
    append(other, 100);
    other.onCommitted(new CommittedPartition(1, 3, 3, List.of(1), List.of(1)));
    append(other, 100);
    PartitionData above = fetch(500, wanted(1, 3, 500, -1, 2));
    assertThat(FetchResponse.isDivergingEpoch(above)).isTrue();
    other.log().retention().advanceLogStartOffset(1, 4);
    PartitionData below = fetch(500, wanted(1, 0, 500, -1, 2));
    assertThat(FetchResponse.isDivergingEpoch(below)).isFalse();
    assertThat(below.errorCode()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
  }

  @Test
  void epochZeroIsAValidEpoch() throws Exception {
    PartitionLeader first = local.open(1, 0);
    append(first, 100);
    assertThat(fetch(500, wanted(1, 0, 500, 0, -1)).errorCode()).isEqualTo(Errors.NONE.code());
    assertThat(fetch(500, wanted(0, 0, 500, 0, -1)).errorCode())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
    PartitionData data = fetch(500, wanted(1, 1, 500, -1, 0));
    assertThat(FetchResponse.isDivergingEpoch(data)).isFalse();
  }

  @Test
  void abortedTransactionsAreReturnedOnlyForReadCommitted() throws Exception {
    leader.append(Batches.transactional(7, 0, 0, 1_000_000, "a"), AppendOrigin.COORDINATOR);
    leader.append(Batches.marker(7, 0, false, 0, 1_000_000), AppendOrigin.COORDINATOR);
    append(leader, 100);
    assertThat(fetch(5000, wanted(0, 0, 5000)).abortedTransactions()).isNullOrEmpty();
    FetchAttempt committed = attempt(5000, true);
    committed.readAll(List.of(wanted(0, 0, 5000)));
    PartitionData data = committed.parts().get(0).data();
    assertThat(data.abortedTransactions()).hasSize(1);
    assertThat(data.abortedTransactions().get(0).firstOffset()).isZero();
    assertThat(data.lastStableOffset()).isEqualTo(3);
  }

  @Test
  void anUnknownLastFetchedEpochIsNotADivergence() throws Exception {
    // KAFKA-9840
    append(leader, 100);
    PartitionData data = fetch(500, wanted(0, 1, 500, -1, 9));
    assertThat(FetchResponse.isDivergingEpoch(data)).isFalse();
    assertThat(data.errorCode()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
  }
}
