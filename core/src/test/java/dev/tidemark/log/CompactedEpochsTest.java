package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.file.FileNames;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Leader epochs that are rebuilt from the batches of a compacted log. */
class CompactedEpochsTest {
  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;

  @BeforeEach
  void open() throws Exception {
    fixture.settings = fixture.settings.withCompact(true).withDeleteRetentionMs(0);
    log = fixture.open();
  }

  private void append(int epoch, ByteBuffer batch) throws Exception {
    log.append(batch, epoch, AppendOrigin.COORDINATOR);
  }

  private void overwriteOneKeyIn(int... epochs) throws Exception {
    for (int epoch : epochs) {
      append(epoch, Batches.keyed(-1, 0, 0, false, fixture.clock.wallMs(), "k", "v"));
    }
  }

  private PartitionLog copy() throws Exception {
    PartitionLog copy = new LogFixture().open();
    for (StoredBatch batch : StoredBatch.read(log, 0, 1 << 20)) {
      copy.appendReplicated(batch.bytes().duplicate());
    }
    return copy;
  }

  @Test
  void replicationAndRecoveryFindTheStartOffsetOfEachEpoch() throws Exception {
    overwriteOneKeyIn(1, 1, 1, 3, 3, 4, 4, 4, 4);
    List<EpochStart> starts = log.epochs().epochStarts();

    fixture.compact(log);
    overwriteOneKeyIn(4);
    fixture.compact(log);

    assertThat(copy().epochs().epochStarts()).isEqualTo(starts);
    assertThat(LogFixture.bases(log)).containsExactly(0L, 3L, 5L, 9L);
    log.close(true);
    fixture.dir().delete(FileNames.EPOCHS);
    assertThat(fixture.openAfterKill(0).epochs().epochStarts()).isEqualTo(starts);
  }

  @Test
  void theHeaderThatStartsAnEpochKeepsNoTransactionAlive() throws Exception {
    long nowMs = fixture.clock.wallMs();
    append(1, Batches.keyed(9, 0, 0, true, nowMs, "k", "aborted"));
    append(2, Batches.marker(9, 0, false, 0, nowMs));
    fixture.clock.advanceMs(fixture.settings.producerIdExpirationMs());
    assertThat(log.expireProducers()).isOne();

    for (int pass = 0; pass < 3; pass++) {
      overwriteOneKeyIn(2);
      fixture.compact(log);
    }

    PartitionLog copy = copy();
    assertThat(copy.epochs().epochStarts())
        .containsExactly(new EpochStart(1, 0), new EpochStart(2, 1));
    assertThat(copy.producers().entries()).isEmpty();
    assertThat(log.abortedTransactions(0, log.logEndOffset())).isEmpty();
  }
}
