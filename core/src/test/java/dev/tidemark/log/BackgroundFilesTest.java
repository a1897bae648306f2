package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A served log creates and renames its segments in the background. */
class BackgroundFilesTest {
  private static final String VALUE = "x".repeat(300);

  private final LogFixture fixture = new LogFixture();
  private final FakeShard shard = new FakeShard(fixture.clock, 1);
  private PartitionLog log;

  @BeforeEach
  void openWithTwoSegments() throws Exception {
    fixture.settings = fixture.settings.withSegmentBytes(1024);
    log = fixture.open();
    fixture.append(log, 0, VALUE);
    fixture.append(log, 0, VALUE);
    log.files().useBackground(shard);
  }

  private ByteBuffer next() {
    return fixture.replicated(log.logEndOffset(), 0, VALUE);
  }

  private void startRoll() {
    assertThatThrownBy(() -> log.appendReplicated(next(), ArrivalSource.NOW, true))
        .isInstanceOf(SegmentRollingException.class);
  }

  @Test
  void anAppendWaitsForARollThatCreatesNoFileOnTheShard() throws Exception {
    List<String> names = fixture.dir().list();
    List<Integer> segmentsSeen = new ArrayList<>();
    startRoll();
    startRoll(); // a second writer waits for the same roll
    log.rolls().afterRoll(() -> segmentsSeen.add(log.files().segmentCount()));
    assertThat(fixture.dir().list()).isEqualTo(names);
    assertThat(LogFixture.bases(log)).isNotEmpty();

    shard.runAll();
    assertThat(segmentsSeen).containsExactly(3);
    names = fixture.dir().list();
    log.appendReplicated(next(), ArrivalSource.NOW, true);
    assertThat(fixture.dir().list()).isEqualTo(names);
    assertThat(fixture.openAfterKill(0).logEndOffset()).isEqualTo(3);
  }

  @Test
  void anAppendThatCannotWaitFinishesTheRoll() throws Exception {
    startRoll();
    assertThat(fixture.append(log, 0, VALUE).baseOffset()).isEqualTo(2);
    shard.runAll();

    assertThat(log.files().segmentCount()).isEqualTo(3);
    assertThat(fixture.openAfterKill(0).logEndOffset()).isEqualTo(3);
  }

  @Test
  void aTruncationDuringARollLeavesNoSegmentBehind() throws Exception {
    startRoll();
    log.truncation().truncateTo(1);
    shard.runAll();

    assertThat(fixture.openAfterKill(0).logEndOffset()).isEqualTo(1);
  }

  @Test
  void aCoordinatorOverfillsTheSegmentAndThenWaitsForTheRoll() throws Exception {
    List<String> names = fixture.dir().list();
    List<Integer> segmentsSeen = new ArrayList<>();
    assertThat(log.rolls().awaitRoll(() -> segmentsSeen.add(-1))).isFalse();
    log.append(Batches.plain(fixture.clock.wallMs(), VALUE), 0, AppendOrigin.COORDINATOR);
    assertThat(log.rolls().awaitRoll(() -> segmentsSeen.add(log.files().segmentCount()))).isTrue();
    assertThat(fixture.dir().list()).isEqualTo(names);

    shard.runAll();
    assertThat(segmentsSeen).containsExactly(3);
    assertThat(segments()).containsExactly(0L, 1L, 3L);
    assertThat(log.rolls().awaitRoll(() -> segmentsSeen.add(-1))).isFalse();
  }

  @Test
  void aTruncationRenamesInTheBackground() throws Exception {
    log.syncs().flushAndWait();
    List<String> names = fixture.dir().list();
    FlushTask sync = log.truncation().truncateToAsync(0, null);
    assertThat(log.logEndOffset()).isZero();
    assertThat(fixture.dir().list()).isEqualTo(names);

    sync.runAndComplete(); // may overtake the queued renames
    assertThat(segments()).containsExactly(0L);
    assertThat(fixture.openAfterKill(0).logEndOffset()).isZero();
  }

  @Test
  void aFullTruncationCreatesItsSegmentInTheBackground() throws Exception {
    log.syncs().flushAndWait();
    List<String> names = fixture.dir().list();
    FlushTask sync =
        log.truncation().truncateFullyAndStartAtAsync(1); // the name of a removed segment
    assertThat(fixture.dir().list()).isEqualTo(names);

    shard.runAll();
    sync.runAndComplete();
    log.appendReplicated(next(), ArrivalSource.NOW, true);
    assertThat(segments()).containsExactly(1L);
    assertThat(LogFixture.bases(fixture.openAfterKill(0))).containsExactly(1L);
  }

  @Test
  void aKillBeforeTheRenamesOfATruncationLeavesTheOldLog() throws Exception {
    log.syncs().flushAndWait();
    FlushTask _ = log.truncation().truncateToAsync(0, null);

    assertThat(LogFixture.bases(fixture.openAfterKill(0))).containsExactly(0L, 1L);
  }

  @Test
  void aFailedRenameFailsTheTruncation() throws Exception {
    FlushTask sync = log.truncation().truncateToAsync(0, null);
    fixture.disk.faults().failAt(fixture.disk.faults().changes());
    shard.runAll();

    assertThat(log.status().hasFailedInTruncation()).isTrue();
    assertThatThrownBy(sync::runAndComplete).isInstanceOf(IOException.class);
  }

  @Test
  void aFailedRenameFailsAFullTruncationEvenIfItsFlushNoticesFirst() throws Exception {
    log.syncs().flushAndWait();
    FlushTask sync = log.truncation().truncateFullyAndStartAtAsync(5);
    fixture.disk.faults().failAt(fixture.disk.faults().changes());
    assertThatThrownBy(sync::runAndComplete).isInstanceOf(IOException.class);

    assertThat(segments()).containsExactly(0L, 1L);
    assertThat(log.status().hasFailedInTruncation()).isTrue();
  }

  @Test
  void aFailedRollFailsTheLogAndItsWaiters() throws Exception {
    List<String> failures = new ArrayList<>();
    startRoll();
    log.rolls().afterRoll(() -> failures.add(log.failure()));
    fixture.disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    shard.runAll();

    assertThat(failures).singleElement().asString().startsWith("roll failed");
    assertThat(LogFixture.bases(log)).isNotEmpty();
  }

  @Test
  void retentionRenamesInTheBackgroundWhileAppendsGoOn() throws Exception {
    log.retention().advanceLogStartOffset(1, 2);
    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);
    fixture.append(log, 0, "small");
    assertThat(LogFixture.bases(log)).startsWith(1L);
    assertThat(segments()).containsExactly(0L, 1L);

    shard.runAll();
    assertThat(segments()).containsExactly(1L);
  }

  @Test
  void retentionDeletesTheLastSegmentAfterItsRoll() throws Exception {
    log.retention().advanceLogStartOffset(2, 2);
    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);
    assertThat(log.rolls().isRolling()).isTrue();
    shard.runAll();
    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);
    shard.runAll();

    assertThat(segments()).containsExactly(2L);
  }

  @Test
  void aReadOfACleanedSegmentSeesItEvenBeforeTheBackgroundHasRun() throws Exception {
    LogFixture other = new LogFixture();
    other.settings = other.settings.withCompact(true);
    PartitionLog compacted = other.open();
    compacted.files().useBackground(shard);
    for (String value : List.of("old", "older", "new")) {
      compacted.append(Batches.keyed(-1, -1, -1, false, 0, "key", value), 0, AppendOrigin.CLIENT);
    }
    compacted.rolls().roll();
    compacted.append(Batches.keyed(-1, -1, -1, false, 0, "other", "value"), 0, AppendOrigin.CLIENT);
    compacted.syncs().flushAndWait();
    Cleaner cleaner = Passes.start(compacted);
    while (cleaner.step(1 << 20) != Cleaner.Progress.SEGMENT_READY) {
      assertThat(compacted.files().hasPendingRenames()).isFalse();
    }
    assertThat(Passes.swapIn(compacted, cleaner)).isTrue();
    assertThat(compacted.files().hasPendingRenames()).isTrue();

    assertThat(JournalFixture.values(compacted)).containsExactly("new", "value");
  }

  @Test
  void aFailedRenameFailsTheLog() throws Exception {
    log.retention().advanceLogStartOffset(1, 2);
    log.retention().deleteOldSegments(2);
    fixture.disk.faults().failAt(fixture.disk.faults().changes());
    shard.runAll();

    assertThat(log.failure()).startsWith("retention failed");
  }

  @Test
  void closingLeavesNothingForTheBackground() throws Exception {
    log.retention().advanceLogStartOffset(1, 2);
    log.retention().deleteOldSegments(2);
    startRoll();
    log.close(false);
    long changes = fixture.disk.faults().changes();
    shard.runAll();

    assertThat(fixture.disk.faults().changes()).isEqualTo(changes);
    assertThat(fixture.disk.openFiles()).isZero();
  }

  private List<Long> segments() throws IOException {
    return fixture.dir().list().stream()
        .map(name -> FileNames.offsetIn(name, FileNames.LOG))
        .filter(baseOffset -> baseOffset >= 0)
        .toList();
  }
}
