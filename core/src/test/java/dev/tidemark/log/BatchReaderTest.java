package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.cleaner.BatchReader;
import dev.tidemark.log.cleaner.CleaningPlan;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.protocol.batch.BatchHeader;
import org.junit.jupiter.api.Test;

class BatchReaderTest {
  /** A read of nothing would make the cleaner repeat it forever. */
  @Test
  void aSegmentThatEndsInsideABatchHeaderIsDamaged() throws Exception {
    LogFixture fixture = new LogFixture();
    PartitionLog log = fixture.open();
    fixture.append(log, 0, "x");
    int batchBytes = (int) log.sizeInBytes();
    fixture.append(log, 0, "y");
    var source = new CleaningPlan.Source(0, 0, batchBytes + BatchHeader.SIZE - 1, 2);
    BatchReader reader = new BatchReader(1_000, null);

    try (LogFile file = fixture.dir().open(source.name(), OpenMode.READ)) {
      assertThat(reader.read(file, 0, source).limit()).isEqualTo(batchBytes);
      assertThatThrownBy(() -> reader.read(file, batchBytes, source))
          .isInstanceOf(CorruptLogException.class);
    }
  }
}
