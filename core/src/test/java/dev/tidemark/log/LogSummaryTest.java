package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.file.FileNames;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Detects whether a partition directory has changed since its log's summary was taken. */
class LogSummaryTest {
  private final LogFixture fixture = new LogFixture();

  private PartitionLog log() throws Exception {
    fixture.settings = fixture.settings.withRetentionMs(-1);
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a", "b");
    log.rolls().roll();
    fixture.append(log, 1, "c");
    return log;
  }

  private static LogSummary summary(PartitionLog log) throws Exception {
    log.syncs().flushAndWait();
    return Objects.requireNonNull(log.files().summary());
  }

  @Test
  void anUnchangedDirectoryMatchesItsSummary() throws Exception {
    PartitionLog log = log();
    assertThat(summary(log).matchesFiles(fixture.dir())).isTrue();
    log.rolls().roll();
    assertThat(summary(log).matchesFiles(fixture.dir())).as("an empty segment").isTrue();
  }

  @Test
  void aNewLogWithoutAFileMatchesItsSummary() throws Exception {
    PartitionLog log = fixture.open();
    assertThat(summary(log).matchesFiles(fixture.dir())).isTrue();
  }

  @Test
  void anAppendIsDetected() throws Exception {
    PartitionLog log = log();
    LogSummary before = summary(log);
    fixture.append(log, 1, "d");
    assertThat(before.matchesFiles(fixture.dir())).isFalse();
  }

  @Test
  void aDeletedSegmentIsDetectedEvenIfTheActiveSegmentIsEmpty() throws Exception {
    PartitionLog log = log();
    log.rolls().roll();
    LogSummary before = summary(log);
    log.retention().advanceLogStartOffset(2, 3);
    assertThat(log.retention().deleteOldSegments(3)).isEqualTo(1);
    for (String name : log.files().takeFilesToDelete()) {
      fixture.dir().delete(name);
    }
    assertThat(before.matchesFiles(fixture.dir())).isFalse();
  }

  @Test
  void aResumedLogRepeatsTheInterruptedFlushOfARolledSegment() throws Exception {
    LogFixture other = new LogFixture();
    PartitionLog before = other.open();
    other.append(before, 0, "v");
    before.rolls().roll();
    FlushTask _ = before.syncs().flush();
    LogSummary summary = before.files().summary();
    other.disk.processKill();

    PartitionLog resumed =
        PartitionLog.resume(before.id(), other.dir(), other.settings, summary, false, other.clock);

    assertThat(resumed.syncs().needsFlush()).isTrue();
    resumed.syncs().flushAndWait();
    assertThat(resumed.syncs().recoveryPoint()).isEqualTo(1);
  }

  @Test
  void aResumedLogSyncsTheIndexesOfASegmentThatRolledAfterItsLastFlush() throws Exception {
    PartitionLog before = fixture.open();
    fixture.append(before, 0, "v");
    before.syncs().flushAndWait();
    before.rolls().roll();
    FlushTask _ = before.syncs().flush();
    LogSummary summary = before.files().summary();
    fixture.disk.processKill();

    PartitionLog resumed =
        PartitionLog.resume(
            before.id(), fixture.dir(), fixture.settings, summary, false, fixture.clock);

    assertThat(resumed.syncs().needsFlush()).isTrue();
    resumed.syncs().flushAndWait();

    assertThat(resumed.syncs().recoveryPoint()).isEqualTo(1);
    String index = FileNames.of(0, FileNames.TIME_INDEX);
    int bytes = (int) fixture.dir().size(index);
    assertThat(bytes).isPositive();
    assertThat(fixture.disk.isDurable(fixture.dir().path() + "/" + index, 0, bytes)).isTrue();
  }
}
