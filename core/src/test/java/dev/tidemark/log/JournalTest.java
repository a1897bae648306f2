package dev.tidemark.log;

import static dev.tidemark.log.JournalFixture.FILE;
import static dev.tidemark.log.JournalFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.journal.JournalFormat;
import dev.tidemark.log.journal.JournalReplay;
import dev.tidemark.log.journal.MarkFiles;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The journal shares syncs, stays within its size, and loses nothing without saying so. */
class JournalTest {
  private static final int SMALL = 40_000;
  private static final int LARGE = 4 << 20;
  private static final String SEGMENT = FileNames.of(0, FileNames.LOG);

  @Test
  void oneSyncCoversAllLogsThatWait() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    for (int i = 0; i < 100; i++) {
      node.openAndWarm(i);
    }
    long syncs = node.disk.faults().syncs();
    for (PartitionLog log : node.logs) {
      node.append(log, "shared");
      assertThat(log.syncs().durableEndOffset()).isEqualTo(2);
    }
    node.shard.runAll();

    assertThat(node.disk.faults().syncs() - syncs).isEqualTo(1);
    assertThat(node.acknowledged.values()).hasSize(100).containsOnly(3L);
    node.restartAfterPowerLoss(1);
    for (int i = 0; i < 100; i++) {
      assertThat(JournalFixture.values(node.open(i))).endsWith("shared");
      assertThat(node.expectedEnd(i)).isZero();
    }
  }

  @Test
  void aLargeAppendIsWrittenOnceUnlessItCanShareASync() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog alone = node.openAndWarm(0);
    List<PartitionLog> sharing = List.of(node.openAndWarm(1), node.openAndWarm(2));
    String large = "x".repeat(200_000);
    node.write(alone, large);
    assertThat(alone.syncs().syncedEndOffset()).isEqualTo(3);
    assertThat(node.data().size(FILE)).isLessThan(large.length());
    for (PartitionLog log : sharing) {
      node.append(log, large);
    }
    node.shard.runAll();
    assertThat(sharing).allMatch(log -> log.syncs().syncedEndOffset() < 3);
    node.restartAfterPowerLoss(1);
    for (int i = 0; i < 3; i++) {
      assertThat(JournalFixture.values(node.open(i))).endsWith(large);
    }
  }

  @Test
  void aLogThatDoesNotSyncCreatesNoJournal() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.config = LogConfig.defaults();
    node.write(node.openAndWarm(0), "flushed");

    assertThat(node.data().list()).containsExactly("meta.properties", "orders-0");
    assertThat(MarkFiles.allIn(node.logs.get(0).dir())).isEmpty();
  }

  @Test
  void theFormatIsRaisedOnlyWhileThereIsAJournal() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.openAndWarm(0);
    assertThat(node.hasJournal()).isTrue();

    node.restartAfterPowerLoss(1);
    assertThat(node.hasJournal()).isFalse();
    assertThat(JournalReplay.filesIn(node.data())).isEmpty();
  }

  @Test
  void segmentsAreSyncedWithinHalfAMinute() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "journaled");
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(2);

    node.shard.advance(30_000);
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(3);
    node.shard.advance(2_000);
    assertThat(node.shard.timers().size()).as("an idle journal has no timer").isZero();
  }

  @Test
  void aFullJournalFallsBackToFlushesAndStaysWithinItsSize() throws Exception {
    JournalFixture node = new JournalFixture(SMALL);
    PartitionLog closed = node.openAndWarm(0);
    PartitionLog log = node.openAndWarm(1);
    node.write(closed, "only in the journal");
    node.logs.remove(closed);
    closed.close(false);
    for (int i = 0; i < 50; i++) {
      node.write(log, "value " + i);
      node.shard.advance(100);
      assertThat(log.syncs().durableEndOffset()).isEqualTo(log.logEndOffset());
    }

    assertThat(log.syncs().syncedEndOffset()).isEqualTo(log.logEndOffset());
    assertThat(node.data().size(FILE)).isLessThanOrEqualTo(SMALL);
    node.restartAfterPowerLoss(1);
    assertThat(JournalFixture.values(node.open(0))).endsWith("only in the journal");
  }

  @Test
  void theEntriesOfADeletedLogAreReleased() throws Exception {
    JournalFixture node = new JournalFixture(SMALL);
    PartitionLog deleted = node.openAndWarm(0);
    PartitionLog log = node.openAndWarm(1);
    node.write(deleted, "gone");
    node.logs.remove(deleted);
    deleted.close(false);
    node.data().delete("orders-0");
    for (int i = 0; i < 20; i++) {
      node.write(log, "value " + i);
    }
    node.shard.advance(60_000);

    node.write(log, "journaled again");
    assertThat(log.syncs().syncedEndOffset()).isLessThan(log.syncs().durableEndOffset());
  }

  @ParameterizedTest
  @ValueSource(strings = {"WRITE", "SYNC"})
  void aFailedJournalFallsBackToFlushesAndRecovers(DiskFaults.Change failing) throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "before");
    node.disk.faults().failedSyncsDrop(true);
    node.append(log, "during");
    node.disk.faults().failNext(failing, 0);
    node.shard.runAll();
    assertThat(log.failure()).isNull();
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(4);

    node.shard.advance(5_000);
    node.write(log, "after");
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(4);
    node.restartAfterPowerLoss(1);
    assertThat(JournalFixture.values(node.open(0))).endsWith("before", "during", "after");
    assertThat(node.expectedEnd(0)).isZero();
  }

  @Test
  void pagesThatTheKernelDroppedComeBackWhenTheLogIsReopened() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "acknowledged");
    log.files().releaseIdleFiles();
    log.files().releaseIdleFiles();
    node.disk.dropUnsyncedPages(log.dir().path() + "/" + SEGMENT);
    node.shard.advance(40_000);
    assertThat(log.failure()).contains("write-back failed");

    node.logs.clear();
    log.close(false);
    node.data().directory("orders-0").create(); // evicts the dropped pages
    node.logDir.journal().restore(id(0));
    assertThat(JournalFixture.values(node.open(0, LogOpenOptions.afterFailure(0, 0))))
        .endsWith("acknowledged");
  }

  @Test
  void aReplayDoesNotBringBackTruncatedRecords() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "kept");
    node.write(log, "truncated");
    node.write(log, "truncated too");
    log.truncation().truncateTo(3);
    node.write(log, "new");

    node.restartAfterPowerLoss(1);
    assertThat(JournalFixture.values(node.open(0))).hasSize(4).endsWith("kept", "new");
    assertThat(node.expectedEnd(0)).isZero();
  }

  @Test
  void aReplayDoesNotFillASegmentThatReplacedOneOfTheSameName() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    log.rolls().roll();
    log.syncs().flushAndWait();
    node.write(log, "truncated");
    FlushTask _ = log.truncation().truncateFullyAndStartAtAsync(2);

    node.disk.processKill();
    node.start();
    assertThat(JournalFixture.values(node.open(0))).isEmpty();
  }

  @Test
  void aReplayDoesNotWriteIntoARecreatedPartition() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog old = node.openAndWarm(0);
    node.write(old, "deleted");
    node.logs.clear();
    old.close(false);
    node.data().delete("orders-0");
    node.openAndWarm(0);

    node.restartAfterPowerLoss(1);
    assertThat(JournalFixture.values(node.open(0))).hasSize(2).doesNotContain("deleted");
    assertThat(node.expectedEnd(0)).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "header", "shortened", "deleted", "format"})
  void aDamagedJournalMarksItsLogsAsPossiblyShort(String damage) throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    for (int i = 0; i < 6; i++) {
      node.write(log, "value " + i);
    }
    node.disk.powerLoss(1);
    switch (damage) {
      case "changed" -> node.disk.rot(node.data().path() + "/" + FILE, 2 * 4096 + 100);
      case "header" -> node.disk.rot(node.data().path() + "/" + FILE, 3);
      case "shortened" -> truncate(node.data(), FILE, 3 * 4096 + 10);
      case "deleted" -> node.data().delete(FILE);
      default ->
          new LogDirIdentity("cluster", 1, node.logDir.directoryId(), 1, false).write(node.data());
    }
    node.start();

    assertThat(node.expectedEnd(0)).isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  @Test
  void aLostMarkIsNoticed() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.write(node.openAndWarm(0), "acknowledged");
    node.disk.powerLoss(1);
    Directory partition = node.data().directory("orders-0");
    partition.delete(MarkFiles.allIn(partition).get(0));
    node.start();

    assertThat(node.expectedEnd(0)).isEqualTo(3);
  }

  @Test
  void aLogThatCannotBeWrittenWaitsForItsEntriesWhileOthersOpen() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.write(node.openAndWarm(0), "first");
    node.write(node.openAndWarm(1), "second");
    node.disk.powerLoss(1);
    node.disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    node.start();

    assertThatThrownBy(() -> node.logDir.journal().requireRestored(id(0)))
        .hasMessageContaining("cannot be restored from the journal");
    node.logDir.journal().requireRestored(id(1));
    node.open(1).truncation().truncateTo(2);

    node.restartAfterPowerLoss(2);
    assertThat(JournalFixture.values(node.open(0))).endsWith("first");
    assertThat(JournalFixture.values(node.open(1))).doesNotContain("second");
  }

  @Test
  void aPartitionThatWasMovedByHandIsRestoredWhereItIs() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    Directory to = moveByHandAfterPowerLoss(node);
    node.start();

    assertThat(JournalFixture.values(openIn(to, node))).endsWith("acknowledged");
  }

  @Test
  void aMovedPartitionThatCannotBeRestoredDoesNotStopTheStartup() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    Directory to = moveByHandAfterPowerLoss(node);
    node.disk.faults().failNext(DiskFaults.Change.WRITE, 0);

    node.start();

    var second = node.others.get(0).journal();
    assertThatThrownBy(() -> second.requireRestored(id(0)))
        .hasMessageContaining("cannot be restored");
    assertThat(node.logDir.journal().tryToRemove()).isFalse();
    second.restore(id(0));
    assertThat(JournalFixture.values(openIn(to, node))).endsWith("acknowledged");
    assertThat(node.logDir.journal().tryToRemove()).isTrue();
  }

  private static PartitionLog openIn(Directory partition, JournalFixture node) throws IOException {
    return PartitionLog.open(
        id(0), partition, node.config, LogOpenOptions.unknown(), node.shard.clock());
  }

  /** Returns the new directory of a log whose last record is only in the journal. */
  private static Directory moveByHandAfterPowerLoss(JournalFixture node) throws Exception {
    node.write(node.openAndWarm(0), "acknowledged");
    long bytes = node.logs.get(0).sizeInBytes();
    node.disk.powerLoss(1);
    Directory from = node.data().directory("orders-0");
    Directory second = node.disk.root().directory("second");
    Directory to = second.directory("orders-0");
    to.create();
    for (String name : from.list()) {
      to.writeAtomically(name, from.readAll(name));
    }
    node.data().delete("orders-0");
    truncate(to, SEGMENT, bytes - 10);
    node.otherLogDirs.add(second);
    return to;
  }

  @Test
  void aReplayLeavesTheMarkOfAPartitionThatHasMovedToAnotherJournal() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.write(node.openAndWarm(0), "before the move");
    node.disk.powerLoss(1);
    node.data().delete("orders-0");
    Directory second = node.disk.root().directory("second");
    Directory moved = second.directory("orders-0");
    moved.create();
    moved.writeAtomically(MarkFiles.fileName(42), new byte[0]);
    node.otherLogDirs.add(second);
    node.start();

    assertThat(moved.list()).containsExactly(MarkFiles.fileName(42));
  }

  @Test
  void aRecordCannotPassForAFrame() {
    ByteBuffer frame = ByteBuffer.allocate(JournalFormat.Frame.BYTES);
    new JournalFormat.Frame(frame.limit(), 1, 0, 0).seal(frame, 7);

    assertThat(JournalFormat.Frame.parse(frame, 7)).isNotNull();
    assertThat(JournalFormat.Frame.parse(frame, 8)).isNull();
  }

  @Test
  void aTopicMayBeNamedLikeAJournalFile() {
    assertThat(
            List.of("tidemark-journal.0-1", "tidemark-journal-0", "tidemark-journal.x-0.id-stray"))
        .noneMatch(JournalReplay::isJournalFile);
    assertThat(JournalReplay.isJournalFile(FILE)).isTrue();
  }

  private static void truncate(Directory dir, String name, long size) throws IOException {
    try (LogFile file = dir.open(name, Directory.OpenMode.READ_WRITE)) {
      file.truncate(size);
    }
  }
}
