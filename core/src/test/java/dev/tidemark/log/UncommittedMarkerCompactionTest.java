package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction supersedes no record until its commit marker is below the high watermark. */
class UncommittedMarkerCompactionTest {
  private static final long PRODUCER_ID = 7;
  private static final long MARKER_OFFSET = 2;

  private final LogFixture fixture = new LogFixture();

  /** If the marker were truncated, a read_committed consumer would find no value for the key. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionIsNotCompactedBeforeItsCommitMarkerIsCommitted(boolean restarts)
      throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = fixture.open();
    long nowMs = fixture.clock.wallMs();
    log.append(Batches.keyed(-1, 0, 0, false, nowMs, "a", "old"), 1, AppendOrigin.CLIENT);
    log.append(
        Batches.keyed(PRODUCER_ID, 0, 0, true, nowMs, "a", "new"), 1, AppendOrigin.COORDINATOR);
    log.rolls().roll();
    log.append(Batches.marker(PRODUCER_ID, 0, true, 0, nowMs), 1, AppendOrigin.COORDINATOR);
    log.syncs().flushAndWait();
    if (restarts) {
      LogSummary summary = log.files().summary();
      fixture.disk.processKill();
      log =
          PartitionLog.resume(
              LogFixture.ID, fixture.dir(), fixture.settings, summary, false, fixture.clock);
    }

    assertThat(log.compaction().dirtySection(MARKER_OFFSET)).isNull();
    assertThat(log.compaction().dirtySection(MARKER_OFFSET + 1)).isNotNull();
  }
}
