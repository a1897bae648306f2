package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class LogEpochTest {
  private final LogFixture fixture = new LogFixture();

  @Test
  void aLeaderWithoutRecordsStillEndsThePreviousEpoch() throws Exception {
    // KAFKA-7415
    PartitionLog log = fixture.open();
    log.epochs().assignEpochStart(4);
    fixture.append(log, 4, "a", "b");
    log.epochs().assignEpochStart(5);
    log.epochs().assignEpochStart(6);
    fixture.append(log, 6, "c");
    assertThat(log.epochs().endOffsetForEpoch(4)).isEqualTo(new EpochEnd(4, 2));
    assertThat(log.epochs().endOffsetForEpoch(6)).isEqualTo(new EpochEnd(6, 3));
    assertThat(log.epochs().endOffsetForEpoch(7)).isEqualTo(EpochEnd.UNDEFINED);
    assertThat(log.epochs().endOffsetForEpoch(-1)).isEqualTo(EpochEnd.UNDEFINED);
  }

  @Test
  void anEpochBeforeTheFirstKnownOneEndsWhereThatOneStarts() throws Exception {
    PartitionLog log = fixture.open(new LogOpenOptions(true, 10, 10));
    log.epochs().assignEpochStart(5);
    fixture.append(log, 5, "a");
    assertThat(log.epochs().endOffsetForEpoch(4)).isEqualTo(new EpochEnd(4, 10));
  }

  @Test
  void theLookupOfAnUnknownEpochReturnsTheNextLowerKnownOne() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 0, "a");
    fixture.append(log, 3, "b");
    fixture.append(log, 7, "c");
    assertThat(log.epochs().endOffsetForEpoch(5)).isEqualTo(new EpochEnd(3, 2));
    assertThat(log.epochs().endOffsetForEpoch(0)).isEqualTo(new EpochEnd(0, 1));
    assertThat(log.epochs().epochForOffset(1)).isEqualTo(3);
  }

  @Test
  void truncationToTheLogEndRemovesAConflictingEpochWithoutRecords() throws Exception {
    // KAFKA-10706
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    log.epochs().assignEpochStart(2);
    assertThat(log.epochs().latestEpoch()).isEqualTo(2);
    log.truncation().truncateTo(1);
    assertThat(log.epochs().latestEpoch()).isEqualTo(1);
    assertThat(log.logEndOffset()).isEqualTo(1);
  }

  @Test
  void recoveryFindsEpochZeroWhenTheEpochFileIsMissing() throws Exception {
    // KAFKA-10432
    PartitionLog log = fixture.open();
    fixture.append(log, 0, "a", "b");
    log.syncs().flushAndWait();
    fixture.dir().delete(FileNames.EPOCHS);
    PartitionLog again = fixture.openAfterKill(0);
    assertThat(again.epochs().epochStarts()).containsExactly(new EpochStart(0, 0));

    again.close(true);
    fixture.dir().delete(FileNames.EPOCHS);
    PartitionLog started = fixture.open(new LogOpenOptions(false, 0, 1));
    assertThat(started.epochs().epochStarts())
        .as("from its start on")
        .containsExactly(new EpochStart(0, 1));
  }

  @Test
  void epochsAreRestoredWhenAKillRevertsTheLogStartOffset() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a", "b");
    fixture.append(log, 2, "c");
    log.retention().advanceLogStartOffset(2, 3);
    log.close(
        true); // writes the epochs from the new start; the log start offset is never checkpointed
    PartitionLog again = fixture.openAfterKill(3);
    assertThat(again.logStartOffset()).isZero();
    assertThat(again.epochs().epochStarts())
        .containsExactly(new EpochStart(1, 0), new EpochStart(2, 2));
  }

  @Test
  void aTornEpochFileIsRebuiltFromTheBatches() throws Exception {
    // KAFKA-16541
    fixture.settings = fixture.settings.withSegmentBytes(200);
    PartitionLog log = fixture.open();
    for (int epoch = 0; epoch < 6; epoch++) {
      fixture.append(log, epoch, "some text of this length", "and more");
    }
    log.syncs().flushAndWait();
    byte[] whole = fixture.dir().readAll(FileNames.EPOCHS);
    for (int bytes = 0; bytes < whole.length; bytes++) {
      log.close(true);
      fixture.truncateFile(FileNames.EPOCHS, bytes);
      log = fixture.open(new LogOpenOptions(true, 12, 0));
      assertThat(log.epochs().epochStarts()).hasSize(6).startsWith(new EpochStart(0, 0));
      assertThat(log.epochs().endOffsetForEpoch(3)).isEqualTo(new EpochEnd(3, 8));
    }
    assertThat(new String(whole, StandardCharsets.UTF_8)).startsWith("0\n6\n0 0\n1 2\n");
  }

  @Test
  void anEpochFileThatContradictsTheBatchesIsRebuilt() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    fixture.append(log, 2, "b");
    log.close(false);
    fixture.truncateFile(FileNames.EPOCHS, 0);
    fixture.overwrite(FileNames.EPOCHS, 0, "0\n1\n2 0\n".getBytes(StandardCharsets.UTF_8));
    PartitionLog again = fixture.openAfterKill(0);
    assertThat(again.epochs().epochStarts())
        .containsExactly(new EpochStart(1, 0), new EpochStart(2, 1));
  }

  @Test
  void theEpochThatContainsTheLogStartOffsetStartsThere() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a", "b");
    fixture.append(log, 2, "c", "d", "e");
    log.retention().advanceLogStartOffset(3, 5);
    assertThat(log.epochs().epochStarts()).containsExactly(new EpochStart(2, 3));
  }

  @Test
  void aFollowerLearnsEpochsFromTheBatches() throws Exception {
    PartitionLog log = fixture.open();
    log.appendReplicated(fixture.replicated(0, 3, "a"));
    log.appendReplicated(fixture.replicated(1, 5, "b"));
    assertThat(log.epochs().epochStarts())
        .containsExactly(new EpochStart(3, 0), new EpochStart(5, 1));
  }

  @Test
  void endOffsetsOfRecentEpochsBelowTheLogStartAreKeptOnlyForReplicas() throws Exception {
    PartitionLog log = fixture.open();
    int epochs = LeaderEpochs.MAX_ENDED + 10;
    for (int epoch = 0; epoch < epochs; epoch++) {
      fixture.append(log, epoch, "v");
    }
    log.retention().advanceLogStartOffset(epochs - 1, epochs);
    assertThat(log.epochs().trueEndOffsetForEpoch(epochs - 3))
        .isEqualTo(new EpochEnd(epochs - 3, epochs - 2));
    assertThat(log.epochs().endOffsetForEpoch(epochs - 3))
        .isEqualTo(new EpochEnd(epochs - 3, epochs - 1));
    assertThat(log.epochs().trueEndOffsetForEpoch(0)).as("forgotten").isEqualTo(new EpochEnd(0, 9));
    assertThat(log.epochs().epochStarts()).containsExactly(new EpochStart(epochs - 1, epochs - 1));
  }
}
