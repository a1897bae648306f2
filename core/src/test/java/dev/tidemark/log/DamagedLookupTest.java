package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.OffsetIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A read of a running log must not skip records because of damage next to them. */
class DamagedLookupTest {
  private static final int BATCHES = 4;
  private static final int LENGTH_AT = 8;
  private static final int LAST_OFFSET_DELTA_AT = 23;

  private final LogFixture fixture = new LogFixture();
  private int batchBytes;

  /** A sealed segment with two records in each batch, and one more batch after it. */
  private PartitionLog write(int valueBytes) throws Exception {
    PartitionLog log = fixture.open();
    for (int i = 0; i < BATCHES; i++) {
      fixture.append(log, 5, "a", "x".repeat(valueBytes));
    }
    batchBytes = (int) log.sizeInBytes() / BATCHES;
    log.rolls().roll();
    fixture.append(log, 5, "b");
    log.state().clearPositionCache();
    return log;
  }

  private void overwrite(String suffix, int position, int value) throws IOException {
    fixture.overwrite(
        FileNames.of(0, suffix), position, ByteBuffer.allocate(4).putInt(value).array());
  }

  private void extendOverNextBatch(int batch) throws IOException {
    overwrite(FileNames.LOG, batch * batchBytes + LENGTH_AT, 2 * batchBytes - 12);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aLengthThatCoversTheNextBatchIsNotTakenForAGap(int damaged) throws Exception {
    PartitionLog log = write(1);
    extendOverNextBatch(damaged);

    assertThatThrownBy(() -> log.read(2L * (damaged + 1), 1_000, true, 9))
        .isInstanceOf(CorruptLogException.class);
  }

  @Test
  void aReadOfSuchABatchDoesNotMisleadTheNextRead() throws Exception {
    PartitionLog log = write(1);
    extendOverNextBatch(0);
    assertThat(log.read(0, 1, true, 9).copyAndRelease(1).remaining()).isOne();

    assertThatThrownBy(() -> log.read(2, 1_000, true, 9)).isInstanceOf(CorruptLogException.class);
  }

  @Test
  void aLoweredLastOffsetDeltaIsNotTakenForAGap() throws Exception {
    PartitionLog log = write(1);
    overwrite(FileNames.LOG, batchBytes + LAST_OFFSET_DELTA_AT, 0);

    assertThatThrownBy(() -> log.read(3, 1_000, true, 9)).isInstanceOf(CorruptLogException.class);
  }

  /** Nothing repairs an index, so a follower would get the same error forever. */
  @ParameterizedTest
  @ValueSource(ints = {-1, 1, 64})
  void aWrongIndexPositionDoesNotFailARead(int error) throws Exception {
    PartitionLog log = write(5_000);
    log.files().releaseIdleFiles();
    log.files().releaseIdleFiles();
    overwrite(FileNames.OFFSET_INDEX, OffsetIndex.ENTRY_BYTES + 4, 2 * batchBytes + error);

    LogRead read = log.read(0, 2 * batchBytes + 100, true, 9);

    assertThat(read.copyAndRelease(Integer.MAX_VALUE).remaining()).isEqualTo(2 * batchBytes);
    assertThat(read.nextOffset()).isEqualTo(4);
  }
}
