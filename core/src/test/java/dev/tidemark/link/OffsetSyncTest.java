package dev.tidemark.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class OffsetSyncTest {
  private static final TopicPartition INPUT = new TopicPartition("input", 0);
  private static final TopicPartition OUTPUT = new TopicPartition("output", 0);
  private static final OffsetSync.Key KEY = new OffsetSync.Key("g", INPUT);
  private static final MirrorPosition CURRENT = new MirrorPosition(0, 10, 10, 10);

  private final OffsetSync sync = new OffsetSync();

  private static Map<OffsetSync.Key, OffsetAndMetadata> at(long offset) {
    return Map.of(KEY, new OffsetAndMetadata(offset));
  }

  private Map<OffsetSync.Key, OffsetAndMetadata> pass(long source, long local, Set<String> failed) {
    sync.onRead(at(source), 0);
    var due = sync.due(Set.of(INPUT), at(local));
    sync.onCommitted(failed);
    return due;
  }

  @Test
  void anInputsOffsetWaitsForTheOutputsCommitMarker() {
    sync.onRead(at(10), 1_000);

    assertThat(
            sync.awaited(Map.of(INPUT, CURRENT, OUTPUT, new MirrorPosition(100, 5, 7, 7)), 2_000))
        .isEqualTo(OUTPUT);
    // A later transaction is open now, which the offset does not depend on.
    assertThat(
            sync.awaited(Map.of(INPUT, CURRENT, OUTPUT, new MirrorPosition(100, 8, 20, 20)), 3_000))
        .isNull();
  }

  @Test
  void aLongLogThatWasNotComparedSinceTheReadCoversNothing() {
    sync.onRead(at(10), 1_000);

    assertThat(sync.awaited(Map.of(INPUT, new MirrorPosition(-1, 99, 99, 99)), 2_000))
        .isEqualTo(INPUT);
    assertThat(sync.awaited(Map.of(INPUT, new MirrorPosition(1_500, 99, 99, 99)), 2_000))
        .isEqualTo(INPUT);
    assertThat(sync.awaited(Map.of(INPUT, new MirrorPosition(500, 12, 12, 12)), 2_000)).isNull();
  }

  @Test
  void aGroupThatHasMovedIsRewoundOnlyByAResetAtTheSource() {
    assertThat(pass(5, 2, Set.of())).isEqualTo(at(5));
    assertThat(pass(5, 9, Set.of())).isEmpty();
    assertThat(pass(6, 9, Set.of())).isEmpty();
    assertThat(pass(3, 9, Set.of("g"))).isEqualTo(at(3));
    assertThat(pass(3, 9, Set.of())).isEqualTo(at(3));
    assertThat(pass(3, 9, Set.of())).isEmpty();
  }

  @Test
  void aMirrorThatHasStoppedGetsNoOffset() {
    sync.onRead(at(5), 0);

    assertThat(sync.due(Set.of(OUTPUT), Map.of())).isEmpty();
  }

  @Test
  void aCopyFollowsTheSourceDownWithoutAnEarlierPass() {
    sync.onRead(at(1), 0);

    assertThat(sync.due(Set.of(INPUT), at(9), Set.of(KEY))).isEqualTo(at(1));
    assertThat(sync.due(Set.of(INPUT), at(9), Set.of())).isEmpty();
  }

  @Test
  void anOpenTransactionIsAwaitedUntilTheMirrorHasCaughtUpWithItsExcuse() {
    sync.onRead(at(10), 1_000);
    var open = Map.of(OUTPUT, new MirrorPosition(100, 5, 7, 7));
    assertThat(sync.awaited(open, 2_000)).isEqualTo(OUTPUT);

    sync.excuseTransactions(OUTPUT, 6, 1_900, 2_000);
    sync.excuseTransactions(OUTPUT, 7, 900, 2_000);
    assertThat(sync.awaited(open, 60_000)).isEqualTo(OUTPUT);

    sync.excuseTransactions(OUTPUT, 7, 59_900, 60_000);
    assertThat(sync.awaited(open, 60_050)).isEqualTo(OUTPUT);
    assertThat(sync.awaited(open, 61_000)).isNull();
  }

  @Test
  void aResetThatACommandHasCopiedDoesNotRewindTheGroupAgain() {
    assertThat(pass(5, 5, Set.of())).isEmpty();
    sync.onRead(at(2), 0);
    sync.onCopiedBefore(KEY);
    assertThat(sync.due(Set.of(INPUT), at(6))).isEmpty();
  }
}
