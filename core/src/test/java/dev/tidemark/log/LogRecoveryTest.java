package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LogRecoveryTest {
  private static final String FIRST = FileNames.of(0, FileNames.LOG);

  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;

  LogRecoveryTest() throws IOException {
    fixture.settings = fixture.settings.withSegmentBytes(400).withIndexIntervalBytes(50);
    log = fixture.open();
  }

  @BeforeEach
  void fill() throws Exception {
    for (int i = 0; i < 20; i++) {
      fixture.append(log, 1, "value " + i);
    }
  }

  private String last() throws IOException {
    List<String> logs =
        fixture.dir().list().stream().filter(name -> name.endsWith(FileNames.LOG)).toList();
    return logs.get(logs.size() - 1);
  }

  @Test
  void aPartialLastBatchIsTruncatedAlthoughTheIndexesAreIntact() throws Exception {
    String active = last();
    long size = fixture.dir().size(active);
    for (int lost = 1; lost < 60; lost += 7) {
      fixture.truncateFile(active, size - lost);
      PartitionLog again = fixture.openAfterKill(0);
      assertThat(again.logEndOffset()).isEqualTo(19);
      assertThat(LogFixture.bases(again)).hasSize(19);
    }
  }

  @Test
  void aLostFirstSegmentIsDetectedAfterAPowerLossInTheFirstRoll() throws Exception {
    for (int seed = 0; seed < 40; seed++) {
      LogFixture own = new LogFixture();
      PartitionLog log = own.open();
      own.append(log, 0, "acknowledged");
      log.syncs().flushAndWait();
      own.disk.root().sync();
      log.rolls().roll();
      own.disk.powerLoss(seed);
      if (own.dir().exists(FileNames.of(1, FileNames.LOG))) {
        own.dir().delete(FileNames.of(0, FileNames.LOG));

        assertThatThrownBy(own::open, "seed %d", seed).isInstanceOf(CorruptLogException.class);
      }
    }
  }

  @Test
  void aPartialBatchIsDetectedDespiteACleanShutdownMarker() throws Exception {
    log.close(true);
    String active = last();
    fixture.truncateFile(active, fixture.dir().size(active) - 5);
    PartitionLog again = fixture.open(new LogOpenOptions(true, 0, 0));
    assertThat(again.logEndOffset()).isEqualTo(19);
    assertThat(fixture.append(again, 1, "x").baseOffset()).isEqualTo(19);
  }

  @Test
  void damageToSyncedDataIsReportedWithTheFileNameAndNotTruncated() throws Exception {
    String active = last();
    long size = fixture.dir().size(active);
    log.syncs().flushAndWait();
    long recoveryPoint = log.syncs().recoveryPoint();
    fixture.disk.rot("orders-0/" + active, 70);
    assertThatThrownBy(() -> fixture.openAfterKill(recoveryPoint))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("orders-0/" + active)
        .hasMessageContaining("position 0")
        .hasMessageContaining("stays offline");
    assertThat(fixture.dir().size(active)).isEqualTo(size);
  }

  @Test
  void everythingAfterDamageToUnsyncedDataIsRemoved() throws Exception {
    fixture.disk.rot("orders-0/" + FIRST, 100);
    PartitionLog again = fixture.openAfterKill(0);
    assertThat(again.files().segmentCount()).isEqualTo(1);
    assertThat(again.logEndOffset()).isLessThan(4);
    assertThat(again.files().takeFilesToDelete())
        .isNotEmpty()
        .allMatch(n -> n.endsWith(".deleted"));
    assertThat(fixture.append(again, 2, "x").baseOffset()).isEqualTo(again.logEndOffset() - 1);
  }

  /** A page boundary can lie between a batch's base offset and the rest, which the CRC covers. */
  @Test
  void anUnsyncedBatchThatLostOnlyItsBaseOffsetIsTruncated() throws Exception {
    log.rolls().roll();
    log.syncs().flushAndWait();
    fixture.append(log, 1, "unsynced");
    log.rolls().roll();
    fixture.append(log, 1, "next");
    fixture.disk.processKill();
    fixture.overwrite(FileNames.of(20, FileNames.LOG), 0, new byte[Long.BYTES]);

    assertThat(fixture.open(new LogOpenOptions(false, 20, 0)).logEndOffset()).isEqualTo(20);
  }

  @Test
  void missingIndexesAreRebuilt() throws Exception {
    PartitionLog before = fixture.openAfterCleanShutdown(log);
    byte[] offsets = fixture.dir().readAll(FileNames.of(0, FileNames.OFFSET_INDEX));
    byte[] times = fixture.dir().readAll(FileNames.of(0, FileNames.TIME_INDEX));
    assertThat(offsets.length).isPositive();
    before.close(true);
    fixture.dir().delete(FileNames.of(0, FileNames.OFFSET_INDEX));
    fixture.truncateFile(FileNames.of(0, FileNames.TIME_INDEX), 5);
    PartitionLog again = fixture.open(new LogOpenOptions(true, 20, 0));
    assertThat(fixture.dir().readAll(FileNames.of(0, FileNames.OFFSET_INDEX))).isEqualTo(offsets);
    assertThat(fixture.dir().readAll(FileNames.of(0, FileNames.TIME_INDEX))).isEqualTo(times);
    assertThat(again.logEndOffset()).isEqualTo(20);
  }

  @Test
  void unsyncedIndexesAreNotTrusted() throws Exception {
    for (int seed = 0; seed < 200; seed++) {
      LogFixture own = new LogFixture();
      own.settings = own.settings.withSegmentBytes(100_000).withIndexIntervalBytes(0);
      PartitionLog first = own.open();
      for (int i = 0; i < 300; i++) {
        own.append(first, 1, "value " + i);
      }
      first.rolls().roll();
      first.syncs().flushAndWait();
      first.truncation().truncateTo(100);
      for (int i = 100; i < 300; i++) {
        own.append(first, 2, "another value " + i);
      }
      first.syncs().flushAndWait();
      long recoveryPoint = first.syncs().recoveryPoint();
      first.rolls().roll();
      own.append(first, 1, "next segment");
      PartitionLog second = own.openAfterKill(recoveryPoint);
      own.append(second, 1, "more");
      own.disk.powerLoss(seed);
      PartitionLog third = own.open(new LogOpenOptions(false, recoveryPoint, 0));
      assertThat(third.logEndOffset()).isGreaterThanOrEqualTo(300);
      for (long offset = 0; offset < 300; offset += 7) {
        assertThat(third.read(offset, 1, true, 300).nextOffset()).isEqualTo(offset + 1);
      }
    }
  }

  @Test
  void withSyncedAppendsADamagedSegmentThatHasASuccessorIsNotTruncated() throws Exception {
    log.close(false);
    fixture.disk.processKill();
    int lastByte = (int) fixture.dir().size(FIRST) - 1;
    fixture.disk.rot("orders-0/" + FIRST, lastByte);
    var expected =
        new SyncedLogCheck.Expected(new EpochEnd(0, 0), Long.MAX_VALUE, LogOpenOptions.ANY_EPOCH);
    SyncedLogCheck check = SyncedLogCheck.run(fixture.dir(), expected);
    assertThat(check.isDamaged()).isTrue();
    assertThat(check.describeEnd()).contains(FIRST, "follows");
    assertThat(fixture.dir().size(FIRST)).isEqualTo(lastByte + 1);
  }

  @Test
  void leftoverFilesAreDeletedAndForeignFilesKept() throws Exception {
    log.close(true);
    Directory folder = fixture.dir();
    fixture.overwrite(FileNames.of(0, ".log.deleted"), 0, (byte) 1);
    fixture.overwrite(FileNames.of(77, ".log.cleaned"), 0, (byte) 1);
    fixture.overwrite(FileNames.of(77, ".index"), 0, (byte) 1);
    fixture.overwrite("leader-epoch-checkpoint.tmp", 0, (byte) 1);
    fixture.overwrite("notes.txt", 0, (byte) 1);
    PartitionLog again = fixture.open(new LogOpenOptions(true, 20, 0));
    assertThat(again.logEndOffset()).isEqualTo(20);
    assertThat(folder.list())
        .contains("notes.txt")
        .noneMatch(name -> name.contains("77") || name.endsWith("deleted"))
        .noneMatch(name -> name.endsWith(".tmp"));
  }

  @Test
  void anInterruptedReplacementOfSegmentsIsCompleted() throws Exception {
    log.close(true);
    Directory folder = fixture.dir();
    byte[] first = folder.readAll(FIRST);
    fixture.overwrite(FIRST + ".swap", 0, first);
    PartitionLog again = fixture.open(new LogOpenOptions(true, 20, 0));
    assertThat(LogFixture.bases(again)).hasSize(20);
    assertThat(folder.list()).noneMatch(name -> name.endsWith(".swap"));
  }

  @Test
  void aDamagedProducerSnapshotIsSkipped() throws Exception {
    log.append(Batches.of(4, 0, 0, fixture.clock.wallMs(), "p"), 1, AppendOrigin.CLIENT);
    log.close(true);
    String snapshot = FileNames.of(21, FileNames.SNAPSHOT);
    fixture.overwrite(snapshot, 12, (byte) 99);
    PartitionLog again = fixture.open(new LogOpenOptions(true, 21, 0));
    assertThat(again.producers().entries()).hasSize(1);
    assertThat(fixture.dir().exists(snapshot)).isFalse();
  }

  @Test
  void aDirectoryWithAnotherTopicIdIsRejectedAndLeftUnchanged() throws Exception {
    log.close(true);
    List<String> before = fixture.dir().list();
    LogId other = new LogId("orders", 0, new Uuid(7, 7));
    assertThatThrownBy(() ->
            PartitionLog.open(
                other, fixture.dir(), fixture.settings, LogOpenOptions.unknown(), fixture.clock))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("belongs to the topic id");
    assertThat(fixture.dir().list()).isEqualTo(before);
  }

  @Test
  void openingAfterACleanShutdownChangesNothingOnDisk() throws Exception {
    log.close(true);
    long changes = fixture.disk.faults().changes();
    fixture.open(new LogOpenOptions(true, 20, 0)).close(true);
    assertThat(fixture.disk.faults().changes()).isEqualTo(changes);
  }

  @Test
  void aLogThatEndsBelowItsStartOffsetRestartsThere() throws Exception {
    log.close(false);
    fixture.disk.processKill();
    PartitionLog again = fixture.open(new LogOpenOptions(false, 0, 50));
    assertThat(again.logStartOffset()).isEqualTo(50);
    assertThat(again.logEndOffset()).isEqualTo(50);
    assertThat(fixture.append(again, 1, "x").baseOffset()).isEqualTo(50);
  }

  @Test
  void aTornFirstBatchThatContainsAFollowersLogStartIsNotDamage() throws Exception {
    LogFixture own = new LogFixture();
    PartitionLog log = own.open();
    log.truncation().truncateFullyAndStartAt(7);
    LogOpenOptions checkpointed = new LogOpenOptions(false, log.syncs().recoveryPoint(), 7);
    log.appendReplicated(own.replicated(5, 1, "a", "b", "c", "d", "e"));
    assertThat(log.syncs().recoveryPoint()).isLessThanOrEqualTo(5);
    own.disk.processKill();
    own.overwrite(FileNames.of(5, FileNames.LOG), 0, new byte[20]);

    PartitionLog recovered = own.open(checkpointed);
    assertThat(recovered.logStartOffset()).isEqualTo(7);
    assertThat(recovered.logEndOffset()).isEqualTo(7);
  }

  /** A log without a summary, as one with many producers, is opened at its own recovery point. */
  @Test
  void aCleanStartAtTheCheckpointedRecoveryPointRebuildsNothing() throws Exception {
    fixture.append(log, 1, "a", "b");
    log.close(true);
    long changes = fixture.disk.faults().changes();

    PartitionLog again = fixture.open(new LogOpenOptions(true, log.syncs().recoveryPoint(), 0));

    assertThat(again.logEndOffset()).isEqualTo(22);
    assertThat(fixture.disk.faults().changes()).isEqualTo(changes);
  }
}
