package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.BatchCursor;
import dev.tidemark.log.segment.ReadEnd;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BatchCursorTest {
  private static final int BATCHES = 6;

  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;
  private Segment segment;
  private int batchBytes;

  @BeforeEach
  void writeASegmentWithIndexEntries() throws Exception {
    log = fixture.open();
    for (int i = 0; i < BATCHES; i++) {
      fixture.append(log, 5, "x".repeat(3_000));
    }
    log.rolls().roll();
    segment = log.state().segments.first();
    batchBytes = segment.size() / BATCHES;
  }

  private void flip(String suffix, int bit) throws IOException {
    String name = FileNames.of(0, suffix);
    fixture.overwrite(
        name, bit / 8, (byte) (fixture.dir().readAll(name)[bit / 8] ^ (1 << (bit % 8))));
  }

  private long scan() throws IOException {
    BatchCursor cursor =
        segment.cursor(0).below(BATCHES).withEpochs(new StoredBatchRules(log.state().epochs(), 0));
    while (cursor.next()) {
      cursor.requireCrc();
    }
    return cursor.nextOffset();
  }

  @Test
  void noFlippedBitOfAHeaderGoesUnnoticed() throws Exception {
    for (int batch = 0; batch < BATCHES; batch++) {
      for (int bit = 0; bit < BatchHeader.SIZE * 8; bit++) {
        flip(FileNames.LOG, batch * batchBytes * 8 + bit);
        assertThatThrownBy(this::scan, "bit %d of batch %d", bit, batch)
            .isInstanceOf(CorruptLogException.class);
        flip(FileNames.LOG, batch * batchBytes * 8 + bit);
      }
    }
    assertThat(scan()).isEqualTo(BATCHES);
  }

  @Test
  void noFlippedBitOfTheOffsetIndexChangesARead() throws Exception {
    long indexBytes = fixture.dir().size(FileNames.of(0, FileNames.OFFSET_INDEX));
    assertThat(indexBytes).isPositive();
    for (int bit = 0; bit < indexBytes * 8; bit++) {
      flip(FileNames.OFFSET_INDEX, bit);
      segment.close();
      for (int offset = 1; offset < BATCHES; offset++) {
        int position = offset * batchBytes;
        assertThat(segment.checkedPositionOf(offset)).isEqualTo(position);
        assertThat(segment.positionOf(offset)).isEqualTo(position);
        assertThat(ReadEnd.find(segment, 0, 0, position + 1, false))
            .isEqualTo(new ReadEnd(position, offset, true));
      }
      flip(FileNames.OFFSET_INDEX, bit);
    }
  }

  @Test
  void aFlippedPositionInTheIndexCausesNoScanFromTheStart() throws Exception {
    LogFixture large = new LogFixture();
    PartitionLog other = large.open();
    for (int i = 0; i < 40; i++) {
      large.append(other, 5, "x".repeat(5_000));
    }
    other.rolls().roll();
    Segment first = other.state().segments.first();
    first.close();
    large.overwrite(first.name(), BatchHeader.MAGIC_AT, (byte) 0); // fails such a scan
    large.overwrite(FileNames.of(0, FileNames.OFFSET_INDEX), 19 * 8 + 4, (byte) 1);

    for (int offset = 39; offset > 1; offset--) {
      assertThat(first.checkedPositionOf(offset)).isEqualTo(offset * (first.size() / 40));
    }
  }
}
