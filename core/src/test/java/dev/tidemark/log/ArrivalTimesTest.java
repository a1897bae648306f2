package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.protocol.batch.EpochMarker;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ArrivalTimesTest {
  private static final long HOUR_MS = Duration.ofHours(1).toMillis();
  private static final long DAY_MS = 24 * HOUR_MS;
  private static final long OLD_MS = 1_000_000;

  private final LogFixture fixture = new LogFixture();
  private final FakeShard shard = new FakeShard(fixture.clock, 1);
  private final long startMs = fixture.clock.wallMs();
  private long fileClockBehindMs;
  private PartitionLog log;

  @BeforeEach
  void open() throws IOException {
    fixture.disk.useClock(() -> fixture.clock.wallMs() - fileClockBehindMs);
    log = fixture.open();
  }

  private void append(int epoch, long timestampMs) throws Exception {
    log.append(Batches.plain(timestampMs, "v"), epoch, AppendOrigin.CLIENT);
  }

  private void advanceTo(long sinceStartMs) {
    fixture.clock.advanceMs(startMs + sinceStartMs - fixture.clock.wallMs());
  }

  /** The log start offset after retention at that time. */
  private long startAt(long sinceStartMs) throws IOException {
    advanceTo(sinceStartMs);
    log.retention().deleteOldSegments(log.logEndOffset());
    return log.logStartOffset();
  }

  private void requireExpiryAt(long sinceStartMs, long endOffset) throws IOException {
    long before = log.logStartOffset();
    assertThat(startAt(sinceStartMs)).isEqualTo(before);
    assertThat(log.retention().due(true)).isEqualTo(LogRetention.Due.NO);
    assertThat(startAt(sinceStartMs + ArrivalTimes.PRECISION_MS + 1)).isEqualTo(endOffset);
  }

  private void checkpointAndKill() throws IOException {
    log.files().useBackground(shard);
    log.files().saveManifest();
    shard.runAll();
    log = fixture.openAfterKill(0);
  }

  /** Fills the empty log, as a new replica does. */
  private void copyFrom(PartitionLog source) throws Exception {
    while (log.logEndOffset() < source.logEndOffset()) {
      LogRead read = source.read(log.logEndOffset(), 1 << 20, true, source.logEndOffset());
      ArrivalSource arrivals = ArrivalSource.of(source.arrivals().toAnnounce(read));
      log.appendReplicated(read.copyAndRelease(1 << 20), arrivals, false);
    }
  }

  private PartitionLog otherLog() throws IOException {
    return PartitionLog.open(
        LogFixture.ID,
        new VirtualDisk(2).root().directory("other"),
        fixture.settings,
        LogOpenOptions.unknown(),
        fixture.clock);
  }

  @Test
  void aBackfillStaysForItsRetentionFromItsArrival() throws Exception {
    append(0, OLD_MS);

    assertThat(log.retention().dueMs(true)).isEqualTo(startMs + 7 * DAY_MS);
    requireExpiryAt(7 * DAY_MS, 1);
  }

  @Test
  void aLaterTimestampKeepsARecordLonger() throws Exception {
    append(0, startMs + HOUR_MS);

    requireExpiryAt(7 * DAY_MS + HOUR_MS, 1);
  }

  @Test
  void byRecordTimeABackfillExpiresAtOnce() throws Exception {
    append(0, OLD_MS);
    log.updateConfig(log.config().withRetentionByArrival(false));

    assertThat(startAt(0)).isEqualTo(1);
  }

  @Test
  void aLogThatWasWrittenAsItsRecordsArrivedNeedsNoManifest() throws Exception {
    append(0, OLD_MS);
    advanceTo(DAY_MS);
    log.rolls().roll();
    append(0, OLD_MS);
    advanceTo(3 * DAY_MS);
    checkpointAndKill();

    assertThat(fixture.dir().list()).doesNotContain(ManifestFile.NAME);
    requireExpiryAt(7 * DAY_MS, 1);
    requireExpiryAt(8 * DAY_MS, 2);
  }

  @Test
  void aCopyKeepsTheTimesAndTheSegmentsOfItsSourceThroughARestart() throws Exception {
    fixture.settings = fixture.settings.withSegmentMs(DAY_MS);
    log.updateConfig(fixture.settings);
    PartitionLog source = otherLog();
    source.append(Batches.plain(OLD_MS, "v"), 0, AppendOrigin.CLIENT);
    advanceTo(2 * DAY_MS);
    source.append(Batches.plain(OLD_MS, "v"), 0, AppendOrigin.CLIENT);
    advanceTo(5 * DAY_MS);
    copyFrom(source);
    checkpointAndKill();

    requireExpiryAt(7 * DAY_MS, 1);
    requireExpiryAt(9 * DAY_MS, 2);
  }

  @Test
  void theMirrorOfASourceThatGoesByTimestampsDoesSoTooAfterARestart() throws Exception {
    var batch = fixture.replicated(0, 0, "v");
    advanceTo(5 * DAY_MS);
    log.appendReplicated(batch, ArrivalSource.TIMESTAMPS, false);
    checkpointAndKill();

    requireExpiryAt(7 * DAY_MS, 1);
  }

  @Test
  void recordsThatHaveJustArrivedAreNotAnnounced() throws Exception {
    append(0, OLD_MS);
    LogRead read = log.read(0, 1 << 20, true, 1);

    assertThat(log.arrivals().toAnnounce(read)).isEmpty();
    read.slice().release();
  }

  @Test
  void anEpochMarkerAfterARestartDoesNotRestartTheTime() throws Exception {
    append(0, OLD_MS);
    advanceTo(5 * DAY_MS);
    checkpointAndKill();
    log.append(EpochMarker.of(1, 1), 1, AppendOrigin.COORDINATOR);
    checkpointAndKill();

    requireExpiryAt(7 * DAY_MS, 2);
  }

  @Test
  void compactionDoesNotRestartTheTime() throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    log.updateConfig(fixture.settings);
    log.append(Batches.keyed(-1, -1, -1, false, OLD_MS, "k", "a"), 0, AppendOrigin.CLIENT);
    log.append(Batches.keyed(-1, -1, -1, false, OLD_MS, "k", "b"), 0, AppendOrigin.CLIENT);
    advanceTo(5 * DAY_MS);
    fixture.compact(log);
    log = fixture.openAfterKill(0);

    requireExpiryAt(7 * DAY_MS, 2);
  }

  @Test
  void aRewrittenSegmentIsNoYoungerThanTheNextOne() throws Exception {
    append(0, OLD_MS);
    advanceTo(DAY_MS);
    log.rolls().roll();
    append(0, OLD_MS);
    advanceTo(5 * DAY_MS);
    fixture.overwrite(log.state().segments.first().name(), 0, (byte) 0);
    log = fixture.openAfterKill(0);

    requireExpiryAt(8 * DAY_MS, 2);
  }

  @Test
  void aStoredTimeDoesNotApplyToTheRecordsThatReplaceTruncatedOnes() throws Exception {
    append(0, OLD_MS);
    append(0, OLD_MS);
    log.arrivals().store();
    log.manifest().commit();
    advanceTo(5 * DAY_MS);
    log.truncation().truncateTo(1);
    append(1, OLD_MS);
    log = fixture.openAfterKill(0);

    requireExpiryAt(12 * DAY_MS, 2);
  }

  @Test
  void aFileSystemWhoseClockIsBehindExpiresNothingEarly() throws Exception {
    fileClockBehindMs = 30 * DAY_MS;
    append(0, OLD_MS);
    checkpointAndKill();

    requireExpiryAt(7 * DAY_MS, 1);
  }

  @Test
  void suchAClockIsNoticedBeforeTheNextCheckpoint() throws Exception {
    fileClockBehindMs = 30 * DAY_MS;
    log.files().useBackground(shard);
    append(0, OLD_MS);
    shard.runAll();
    log = fixture.openAfterKill(0);

    requireExpiryAt(7 * DAY_MS, 1);
  }

  @Test
  void aClockThatWasFarAheadKeepsNothingForLong() throws Exception {
    fixture.clock.jumpWallMs(1_000 * DAY_MS);
    append(0, OLD_MS);
    fixture.clock.jumpWallMs(-1_000 * DAY_MS);
    requireExpiryAt(7 * DAY_MS, 1);

    fixture.clock.jumpWallMs(1_000 * DAY_MS);
    append(0, OLD_MS);
    fixture.clock.jumpWallMs(-1_000 * DAY_MS);
    log.rolls().roll();
    advanceTo(8 * DAY_MS);
    append(0, OLD_MS);
    advanceTo(14 * DAY_MS);
    checkpointAndKill();
    requireExpiryAt(15 * DAY_MS, 3);
  }

  @Test
  void aBackfillOfYearsTakesOneSegment() throws Exception {
    for (int month = 100; month > 0; month--) {
      append(0, startMs - month * 30L * DAY_MS);
    }

    assertThat(log.files().segmentCount()).isEqualTo(1);
  }

  @Test
  void aSegmentWhoseTimestampsStandStillRollsAndExpires() throws Exception {
    for (int day = 0; day < 16; day++) {
      advanceTo(day * DAY_MS);
      append(0, OLD_MS);
    }

    assertThat(startAt(15 * DAY_MS)).isEqualTo(8);
  }

  @Test
  void theTimesOfASegmentTakeBoundedSpace() throws Exception {
    log.updateConfig(log.config().withRetentionByArrival(false));
    for (int day = 0; day < 1_000; day++) {
      advanceTo(day * DAY_MS);
      append(0, OLD_MS);
    }
    log.arrivals().store();

    assertThat(log.manifest().current().arrivals()).hasSizeLessThanOrEqualTo(32);
  }
}
