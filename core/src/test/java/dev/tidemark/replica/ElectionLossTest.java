package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.losttail.ElectionLoss;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTailEntry.State;
import dev.tidemark.replica.losttail.SeenLeader;
import dev.tidemark.virtual.VirtualClock;
import org.junit.jupiter.api.Test;

/** A new leader's estimate of the records that only its predecessor had. */
class ElectionLossTest {
  private static final int OLD = 1;
  private static final int ELECTED_END = 5;
  private static final EpochEnd DIVERGES = new EpochEnd(0, ELECTED_END);

  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);

  private ElectionLoss loss(long seenEnd) {
    SeenLeader before = new SeenLeader(OLD, 3, seenEnd, clock.monotonicMs(), false);
    return new ElectionLoss(before, 4, ELECTED_END, clock);
  }

  @Test
  void theLossIsUnknownIfTheOldLeaderWasNeverSeen() {
    LostTailEntry entry = loss(-1).entry(ReplicaCluster.ID);
    assertThat(entry.state()).isEqualTo(State.UNCONFIRMED);
    assertThat(entry.startOffset()).isEqualTo(5);
    assertThat(entry.endOffset()).isEqualTo(5);
    assertThat(entry.seenBeforeMs()).isEqualTo(-1);
    assertThat(entry.name()).isEqualTo("5-4");
  }

  @Test
  void theLossIsExactOnceTheOldLeaderHasTruncated() {
    ElectionLoss loss = loss(7);
    assertThat(loss.offsets()).isEqualTo(2);
    loss.onFetch(2, 9, DIVERGES); // another follower
    assertThat(loss.offsets()).isEqualTo(2);
    loss.onFetch(OLD, 9, DIVERGES);
    loss.onFetch(OLD, 8, DIVERGES);
    assertThat(loss.certainty()).isEqualTo(State.UNCONFIRMED);
    loss.onFetch(OLD, 4, null);
    assertThat(loss.certainty()).isEqualTo(State.EXACT);
    assertThat(loss.startOffset()).isEqualTo(4);
    assertThat(loss.endOffset()).isEqualTo(9);
    loss.onFetch(OLD, 12, DIVERGES); // a separate loss, which is reported elsewhere
    loss.onFetch(OLD, 2, null);
    assertThat(loss.startOffset()).isEqualTo(4);
    assertThat(loss.endOffset()).isEqualTo(9);
  }

  /** Records that the old leader never synced are lost as well. */
  @Test
  void ifTheOldLeaderReturnsWithAShorterLogTheSeenRecordsCountAsLost() {
    ElectionLoss loss = loss(7);
    loss.onFetch(OLD, 6, DIVERGES);
    assertThat(loss.endOffset()).isEqualTo(7);
  }

  @Test
  void onlyTheFirstFetchShowsWhereTheOldLogEnded() {
    ElectionLoss loss = loss(7);
    loss.onFetch(OLD, 8, DIVERGES);
    loss.onFetch(OLD, 9, DIVERGES);
    assertThat(loss.endOffset()).isEqualTo(8);
  }

  @Test
  void theEntryShowsHowLongBeforeTheElectionTheEndWasSeen() {
    SeenLeader before = new SeenLeader(OLD, 3, 7, clock.monotonicMs() - 250, false);
    LostTailEntry entry = new ElectionLoss(before, 4, ELECTED_END, clock).entry(ReplicaCluster.ID);
    assertThat(entry.seenBeforeMs()).isEqualTo(250);
    assertThat(entry.endOffset()).isEqualTo(7);
  }

  @Test
  void nothingIsLostIfTheOldLeaderHadNoMoreRecords() {
    ElectionLoss loss = loss(5);
    loss.onFetch(OLD, 5, null);
    assertThat(loss.certainty()).isEqualTo(State.EXACT);
    assertThat(loss.offsets()).isZero();
  }

  /** As after a disk replacement: an empty log does not diverge. */
  @Test
  void theLossCannotBeConfirmedIfTheOldLeaderReturnsWithoutItsLog() {
    ElectionLoss loss = loss(7);
    loss.onFetch(OLD, 0, null);
    assertThat(loss.certainty()).isEqualTo(State.GONE);
    assertThat(loss.offsets()).isEqualTo(2);
    loss.onFetch(OLD, 7, null); // by now it has replicated this much from the new leader
    assertThat(loss.certainty()).isEqualTo(State.GONE);
  }

  @Test
  void anEntryIsReadAsItWasWritten() {
    LostTailEntry entry = loss(7).entry(ReplicaCluster.ID);
    LostTailEntry read = LostTailEntry.parse(entry.toLine());
    assertThat(read).isEqualTo(entry);
    assertThat(new ElectionLoss(read).entry(ReplicaCluster.ID)).isEqualTo(entry);
  }
}
