package dev.tidemark.log;

import static dev.tidemark.log.JournalFixture.FILE;
import static dev.tidemark.log.JournalFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.ForwardingDirectory;
import dev.tidemark.log.journal.JournalReplay;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.StoredCheckpoints;
import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The journal keeps its promises when a second fault or a config change meets the first. */
class JournalDoubleFaultTest {
  private static final int SMALL = 40_000;
  private static final int LARGE = 4 << 20;
  private static final String SEGMENT = FileNames.of(0, FileNames.LOG);

  @Test
  void aCleanShutdownKeepsTheJournalOfPagesThatTheKernelDropped() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "acknowledged");
    node.disk.dropUnsyncedPages(log.dir().path() + "/" + SEGMENT);

    if (closesCleanly(log)) {
      assertThat(node.logDir.journal().tryToRemove()).isTrue();
    }
    node.restartAfterPowerLoss(1);

    assertThat(JournalFixture.values(node.open(0))).endsWith("acknowledged");
  }

  @Test
  void droppedPagesBeyondWhatTheReplaySyncedAreStillRewritten() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "journaled");
    String tail = "x".repeat(20_000);
    log.append(Batches.plain(node.shard.clock().wallMs(), tail), 0, AppendOrigin.CLIENT);
    node.disk.faults().failedSyncsDrop(true);
    node.disk.faults().failNext(DiskFaults.Change.SYNC, 0);
    assertThatThrownBy(log.syncs()::flushAndWait).isInstanceOf(IOException.class);
    node.disk.processKill();

    long synced =
        JournalReplay.atStartup(node.data(), List.of(), any -> 0, true, Assertions::fail)
            .syncedEndOffsets()
            .get(id(0));
    node.open(0).syncs().rewriteAndFlush(synced).runAndComplete();
    node.restartAfterPowerLoss(1);

    assertThat(synced).isEqualTo(3);
    assertThat(JournalFixture.values(node.open(0))).endsWith("journaled", tail);
  }

  /** The journal refills the segment up to the batch that was flushed directly. */
  @ParameterizedTest
  @ValueSource(strings = {"a later entry", "the recovery point"})
  void aReplayDoesNotHideThatASegmentWasShortened(String evidence) throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "journaled");
    long bytes = log.sizeInBytes();
    log.append(Batches.plain(node.shard.clock().wallMs(), "flushed"), 0, AppendOrigin.CLIENT);
    log.syncs().flushAndWait();
    if (evidence.equals("a later entry")) {
      node.write(log, "journaled too");
    } else {
      StoredCheckpoints.write(node.data(), id(0), log.syncs().recoveryPoint());
    }
    node.disk.powerLoss(1);
    try (LogFile file =
        node.data().directory("orders-0").open(SEGMENT, Directory.OpenMode.READ_WRITE)) {
      file.truncate(bytes - 1);
    }

    node.start();

    assertThat(JournalFixture.values(node.open(0))).endsWith("journaled");
    assertThat(node.expectedEnd(0)).isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  @Test
  void aReplayThatIsRetriedDoesNotHideThatASegmentWasShortened() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "journaled");
    long bytes = log.sizeInBytes();
    log.append(Batches.plain(node.shard.clock().wallMs(), "flushed"), 0, AppendOrigin.CLIENT);
    log.syncs().flushAndWait();
    StoredCheckpoints.write(node.data(), id(0), log.syncs().recoveryPoint());
    node.disk.powerLoss(1);
    try (LogFile file =
        node.data().directory("orders-0").open(SEGMENT, Directory.OpenMode.READ_WRITE)) {
      file.truncate(bytes - 1);
    }
    node.disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    node.start();
    assertThatThrownBy(() -> node.logDir.journal().requireRestored(id(0)))
        .isInstanceOf(IOException.class);

    node.logDir.journal().restore(id(0));

    assertThat(JournalFixture.values(node.open(0, node.logDir.reopenOptions(id(0)))))
        .endsWith("journaled");
    assertThat(node.expectedEnd(0)).isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  @Test
  void aTruncationAfterSyncingWasTurnedOffIsNotTakenForALoss() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "truncated");
    log.updateConfig(LogConfig.defaults());
    log.truncation().truncateTo(2);

    node.disk.processKill();
    node.start();

    assertThat(node.expectedEnd(0)).isLessThanOrEqualTo(node.open(0).logEndOffset());
  }

  @Test
  void aTruncationWhileAnOldJournalIsKeptIsNotTakenForALoss() throws Exception {
    JournalFixture node = startWithUnrestoredLog();
    Directory dir = node.data().directory(id(1).dirName());
    PartitionLog.open(id(1), dir, node.config, LogOpenOptions.unknown(), node.shard.clock())
        .truncation()
        .truncateTo(2);

    node.restartAfterPowerLoss(2);

    assertThat(node.expectedEnd(1)).isLessThanOrEqualTo(node.open(1).logEndOffset());
  }

  @Test
  void aRepeatedReplayDoesNotTakeAnInterruptedTruncationForALoss() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    log.rolls().roll();
    log.syncs().flushAndWait();
    node.write(log, "truncated");
    FlushTask _ = log.truncation().truncateToAsync(1, null);
    node.disk.processKill();
    JournalReplay.Outcome first =
        JournalReplay.atStartup(node.data(), List.of(), any -> 0, true, Assertions::fail);
    assertThat(first.failed()).isEmpty();
    assertThat(node.expectedEnd(0)).isZero();

    node.restartAfterPowerLoss(1); // before the journal was emptied

    assertThat(node.expectedEnd(0)).isLessThanOrEqualTo(node.open(0).logEndOffset());
  }

  @Test
  void theJournalIsUsableAgainOnceTheLastLogIsRestored() throws Exception {
    JournalFixture node = startWithUnrestoredLog();

    PartitionLog log = node.openAndWarm(1);
    node.shard.advance(5_000);
    node.write(log, "flushed");
    node.write(log, "flushed too");
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(log.logEndOffset());

    node.logDir.journal().restore(id(0));
    assertThat(JournalFixture.values(node.open(0))).endsWith("first");
    node.shard.advance(5_000);
    node.write(log, "creates the journal");
    node.write(log, "journaled");

    assertThat(log.syncs().syncedEndOffset()).isLessThan(log.syncs().durableEndOffset());
  }

  @Test
  void framesWithoutEntriesDoNotFillTheJournalForGood() throws Exception {
    JournalFixture node = new JournalFixture(SMALL);
    PartitionLog log = node.openAndWarm(0);
    for (int i = 0; i < 20; i++) {
      node.shard.hold(Journal.QUEUE);
      node.write(log, "truncated before it is copied");
      log.truncation().truncateTo(2);
      node.shard.release();
      node.shard.runAll();
    }
    node.shard.advance(3_600_000);

    node.write(log, "journaled");

    assertThat(log.syncs().syncedEndOffset()).isLessThan(log.syncs().durableEndOffset());
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 4096, 4150, 16_384})
  void aShortenedJournalIsNoticedWhereverItEnds(int bytes) throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    PartitionLog log = node.openAndWarm(0);
    for (int i = 0; i < 20; i++) {
      node.write(log, "value " + i);
    }
    node.disk.powerLoss(1);
    try (LogFile file = node.data().open(FILE, Directory.OpenMode.READ_WRITE)) {
      file.truncate(bytes);
    }
    node.start();

    assertThat(node.expectedEnd(0)).isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  @Test
  void anUnreadableJournalStopsTheStartAndLosesNothing() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.write(node.openAndWarm(0), "acknowledged");
    node.disk.powerLoss(1);
    Directory withBadSector =
        new ForwardingDirectory(node.data()) {
          @Override
          protected Directory ready() {
            return dir;
          }

          @Override
          public LogFile open(String name, OpenMode mode) throws IOException {
            if (name.equals(FILE) && mode == OpenMode.READ) {
              throw new IOException("Input/output error");
            }
            return dir.open(name, mode);
          }
        };

    LogDirectory logDir = LogDirectory.load(withBadSector, node.logDir.directoryId(), "");
    assertThatThrownBy(() -> logDir.replayJournal(List.of(), node.shard.clock()))
        .hasMessageContainingAll("Input/output error", "delete it to give up the records");
    node.start();
    assertThat(JournalFixture.values(node.open(0))).endsWith("acknowledged");
  }

  @Test
  void aDamagedJournalMarksAPartitionThatWasMovedByHand() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.write(node.openAndWarm(0), "acknowledged");
    StoredCheckpoints.write(node.data(), id(0));
    node.disk.powerLoss(1);
    Directory from = node.data().directory("orders-0");
    Directory second = node.disk.root().directory("second");
    Directory to = second.directory("orders-0");
    to.create();
    for (String name : from.list()) {
      to.writeAtomically(name, from.readAll(name));
    }
    node.data().delete("orders-0");
    node.disk.rot(node.data().path() + "/" + FILE, 3);
    node.otherLogDirs.add(second);
    node.start();

    assertThat(ManifestFile.read(to).expectedEndOffset()).isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  /** Two logs with three records each, of which the replay could write only to the second. */
  private static JournalFixture startWithUnrestoredLog() throws Exception {
    JournalFixture node = new JournalFixture(LARGE);
    node.write(node.openAndWarm(0), "first");
    node.write(node.openAndWarm(1), "second");
    node.disk.powerLoss(1);
    node.disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    node.start();
    assertThat(node.data().exists(FILE)).isTrue();
    return node;
  }

  private static boolean closesCleanly(PartitionLog log) {
    try {
      log.close(true);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
