package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.JoinedSlices;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.LogRead.Batches;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.protocol.batch.BatchFilter;
import dev.tidemark.protocol.batch.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads that leave out empty batches. */
class EmptyBatchesTest {
  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;

  private void appendRecord(int bytes) throws Exception {
    log.appendReplicated(fixture.replicated(log.logEndOffset(), 0, "x".repeat(bytes)));
  }

  private void appendEmpty(int offsets) throws Exception {
    long start = log.logEndOffset();
    log.appendReplicated(BatchFilter.emptyBatch(start, start + offsets - 1, 0));
  }

  private LogRead read(long offset, int maxBytes) throws Exception {
    return log.read(offset, maxBytes, true, Long.MAX_VALUE, Batches.WITH_RECORDS);
  }

  private static Iterable<? extends RecordBatch> batchesOf(LogRead read) throws Exception {
    return MemoryRecords.readableRecords(read.copyAndRelease(Integer.MAX_VALUE)).batches();
  }

  /** The base offsets of the batches with records, from reads that follow each other. */
  private List<Long> readAll(long from, int maxBytes, Batches wanted) throws Exception {
    List<Long> offsets = new ArrayList<>();
    for (long offset = from; offset < log.logEndOffset(); ) {
      LogRead read = log.read(offset, maxBytes, true, Long.MAX_VALUE, wanted);
      for (RecordBatch batch : batchesOf(read)) {
        batch.ensureValid();
        if (wanted == Batches.WITH_RECORDS || batch.countOrNull() > 0) {
          offsets.add(batch.baseOffset());
        }
      }
      assertThat(read.nextOffset()).isGreaterThan(offset);
      offset = read.nextOffset();
    }
    return offsets;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void everyBatchWithRecordsIsReadOnceThroughRestartsAndTruncations(int seed) throws Exception {
    Random random = new Random(seed * 7919L);
    fixture.settings = fixture.settings.withSegmentBytes(20_000 << random.nextInt(5));
    log = fixture.open();
    int emptyOneIn = 2 << random.nextInt(5);
    for (int round = 0; round < 30; round++) {
      for (int i = random.nextInt(60); i >= 0; i--) {
        if (random.nextInt(emptyOneIn) == 0) {
          appendEmpty(1 + random.nextInt(5));
        } else {
          appendRecord(random.nextInt(1_500));
        }
      }
      switch (random.nextInt(6)) {
        case 0 -> log = fixture.openAfterCleanShutdown(log);
        case 1 -> log = fixture.openAfterKill(0);
        case 2 -> log.truncation().truncateTo(log.logEndOffset() * 3 / 4);
        default -> {}
      }
      long from = random.nextLong(log.logEndOffset() + 1);
      int maxBytes = 1 << random.nextInt(18);
      assertThat(readAll(from, maxBytes, Batches.WITH_RECORDS))
          .isEqualTo(readAll(from, Integer.MAX_VALUE, Batches.AS_STORED));
    }
  }

  @Test
  void theRecordsAroundAnEmptyBatchAreSlicesOfTheFile() throws Exception {
    log = fixture.open();
    appendRecord(10);
    appendRecord(10);
    appendEmpty(3);
    appendEmpty(1);
    appendRecord(10);
    appendEmpty(1);

    LogRead read = read(0, 1 << 20);

    assertThat(JoinedSlices.piecesOf(read.slice())).hasSize(2);
    assertThat(read.nextOffset()).isEqualTo(8);
    assertThat(batchesOf(read)).extracting(RecordBatch::baseOffset).containsExactly(0L, 1L, 6L);
  }

  @Test
  void aReadOfVeryManyPiecesEndsEarly() throws Exception {
    log = fixture.open();
    for (int i = 0; i < 1_500; i++) {
      appendRecord(1);
      appendEmpty(1);
    }

    LogRead first = read(0, 1 << 20);

    assertThat(batchesOf(first)).hasSize(1_024);
    assertThat(first.nextOffset()).isEqualTo(2_048);
    assertThat(readAll(0, 1 << 20, Batches.WITH_RECORDS)).hasSize(1_500);
  }

  @Test
  void oldBatchesAreScannedOnlyByTheFirstRead() throws Exception {
    log = fixture.open();
    for (int i = 0; i < 100; i++) {
      appendRecord(1_000);
    }
    PageCache cache = new PageCache();
    log.close(true);
    log =
        PartitionLog.open(
            LogFixture.ID,
            cache.over(fixture.dir()),
            fixture.settings,
            new LogOpenOptions(true, 100, 0),
            fixture.clock);
    read(0, 1 << 20).slice().release();
    cache.evictAll();

    read(0, 1 << 20).slice().release();

    assertThat(cache.coldReads).as("only the lookup of the offset").hasSizeLessThan(2);
  }

  @Test
  void aBatchThatDamageMakesLookEmptyStillReachesTheConsumer() throws Exception {
    log = fixture.open();
    appendRecord(10);
    int second = (int) log.sizeInBytes();
    appendRecord(10);
    appendEmpty(1);
    byte[] zeros = new byte[Integer.BYTES];
    fixture.overwrite(
        FileNames.of(0, FileNames.LOG), second + BatchHeader.SIZE - Integer.BYTES, zeros);

    ByteBuffer sent = read(0, 1 << 20).copyAndRelease(Integer.MAX_VALUE);

    assertThat(sent.remaining()).isEqualTo(2 * second);
  }
}
