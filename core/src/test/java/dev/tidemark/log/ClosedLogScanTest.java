package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.check.Damage;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Patches of a closed log with two segments of three equally large batches. */
class ClosedLogScanTest {
  private static final String NEWEST = FileNames.of(3, FileNames.LOG);

  private final LogFixture fixture = new LogFixture();
  private byte[] intact;
  private int batchBytes;

  @BeforeEach
  void write() throws Exception {
    try (PartitionLog log = fixture.open()) {
      for (int i = 0; i < 6; i++) {
        fixture.append(log, 1, "v" + i);
        if (i == 2) {
          log.rolls().roll();
        }
      }
    }
    intact = stored();
    batchBytes = intact.length / 6;
  }

  private byte[] stored() throws IOException {
    byte[] first = fixture.dir().readAll(FileNames.of(0, FileNames.LOG));
    byte[] newest = fixture.dir().readAll(NEWEST);
    return ByteBuffer.allocate(first.length + newest.length).put(first).put(newest).array();
  }

  private void patchFrom(byte[] leader) throws IOException {
    ClosedLogScan scan = new ClosedLogScan(LogFixture.ID, fixture.dir());
    while (!scan.isDone()) {
      Damage damage = scan.step().orElse(null);
      if (damage != null) {
        int from = (int) Math.min(6, damage.startOffset()) * batchBytes;
        int to = (int) Math.min(6, damage.endOffset()) * batchBytes;
        scan.patch(damage, Arrays.copyOfRange(leader, from, to));
      }
    }
  }

  @Test
  void aFlippedBitIsPatchedAnywhereButInTheLastBaseOffset() throws IOException {
    int segmentBytes = 3 * batchBytes;
    for (int at = 0; at < intact.length; at++) {
      boolean mayLookLikeAGap = at / batchBytes == 5 && at % batchBytes < Long.BYTES;
      for (int bit = 0; bit < Byte.SIZE && !mayLookLikeAGap; bit++) {
        fixture.overwrite(
            FileNames.of(at < segmentBytes ? 0 : 3, FileNames.LOG),
            at % segmentBytes,
            (byte) (intact[at] ^ (1 << bit)));
        patchFrom(intact);
        assertThat(stored()).as("byte %d, bit %d", at, bit).isEqualTo(intact);
      }
    }
  }

  @Test
  void zeroedBatchesArePatchedDurably() throws IOException {
    fixture.overwrite(NEWEST, 0, new byte[2 * batchBytes]);
    fixture.disk.writeBack();
    patchFrom(intact);
    assertThat(stored()).isEqualTo(intact);
    assertThat(fixture.disk.isDurable(fixture.dir().path() + "/" + NEWEST, 0, 3 * batchBytes))
        .isTrue();
  }

  @Test
  void aBatchOfAnotherEpochIsNoPatch() throws IOException {
    fixture.overwrite(NEWEST, batchBytes + 65, (byte) 99);
    byte[] damaged = stored();
    patchFrom(ByteBuffer.wrap(intact).putInt(4 * batchBytes + 12, 2).array());
    assertThat(stored()).isEqualTo(damaged);
  }

  @Test
  void aDivergedBatchWhoseEpochIsNotInTheFileYetIsKept() throws IOException {
    byte[] diverged = new byte[batchBytes];
    fixture.replicated(5, 2, "xx").get(diverged);
    fixture.overwrite(NEWEST, 2 * batchBytes, diverged);
    patchFrom(intact);
    assertThat(stored()).endsWith(diverged);
  }
}
