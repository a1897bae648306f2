package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import org.junit.jupiter.api.Test;

class CopySourceTest {
  private final LogFixture fixture = new LogFixture();

  private void append(PartitionLog log, String key, String value) throws Exception {
    log.append(
        Batches.keyed(-1, 0, 0, false, fixture.clock.wallMs(), key, value), 1, AppendOrigin.CLIENT);
  }

  @Test
  void onlyTheRemovalOfATombstoneOutdatesACopyHoweverSoonItComes() throws Exception {
    fixture.settings = fixture.settings.withCompact(true).withDeleteRetentionMs(1_000);
    PartitionLog log = fixture.open();
    append(log, "a", "1");
    append(log, "a", null);
    CopySource earlier = new CopySource(log);
    fixture.compact(log);
    assertThat(earlier.isCopyOutdated(1)).isFalse();

    fixture.clock.advanceMs(1_000);
    append(log, "b", "1");
    CopySource source = new CopySource(log);
    fixture.compact(log);

    assertThat(source.isCopyOutdated(1)).isTrue();
    assertThat(new CopySource(log).isCopyOutdated(0)).isFalse();
  }

  @Test
  void aCopyRecoversTheTransactionThatStartedBelowTheLogStart() throws Exception {
    PartitionLog log = fixture.open();
    long nowMs = fixture.clock.wallMs();
    log.append(Batches.transactional(9, 0, 0, nowMs, "open"), 1, AppendOrigin.COORDINATOR);
    fixture.append(log, 1, "a", "b");
    log.retention().advanceLogStartOffset(2, 3);
    LogFixture elsewhere = new LogFixture();
    PartitionLog copy = elsewhere.open();

    CopySource source = new CopySource(log);
    source.start(copy);
    source.read(copy.logEndOffset(), 1 << 20).appendTo(copy);

    PartitionLog recovered = elsewhere.openAfterKill(0);
    assertThat(LogFixture.bases(recovered)).containsExactly(1L);
    assertThat(recovered.producers().entries()).isEqualTo(log.producers().entries()).hasSize(1);
  }
}
