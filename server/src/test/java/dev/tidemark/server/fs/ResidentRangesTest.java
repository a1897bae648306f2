package dev.tidemark.server.fs;

import static dev.tidemark.server.fs.ResidentRanges.LOADED_NS;
import static dev.tidemark.server.fs.ResidentRanges.MAX_WRITTEN_BYTES;
import static dev.tidemark.server.fs.ResidentRanges.WRITE_PERIOD_NS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResidentRangesTest {
  private final ResidentRanges ranges = new ResidentRanges();

  @Test
  void writtenBytesCountForOneToTwoPeriods() {
    assertThat(ranges.contains(0, 1, 0)).isFalse();
    ranges.onWritten(100, 200, 0);
    assertThat(ranges.contains(99, 200, 0)).isFalse();
    ranges.onWritten(200, 300, WRITE_PERIOD_NS);
    assertThat(ranges.contains(100, 300, WRITE_PERIOD_NS)).isTrue();
    assertThat(ranges.contains(100, 300, 2 * WRITE_PERIOD_NS)).isFalse();
    assertThat(ranges.contains(200, 300, 2 * WRITE_PERIOD_NS)).isTrue();
    assertThat(ranges.contains(200, 300, 3 * WRITE_PERIOD_NS)).isFalse();
  }

  @Test
  void onlyTheEndOfAFastFileCounts() {
    ranges.onWritten(0, MAX_WRITTEN_BYTES + 1, 0);
    assertThat(ranges.contains(0, 10, 0)).isFalse();
    assertThat(ranges.contains(1, 10, 0)).isTrue();
  }

  @Test
  void loadedRangesExpire() {
    ranges.onLoaded(0, 10, 0);
    ranges.onLoaded(50, 60, 1);
    assertThat(ranges.contains(0, 10, 1)).isTrue();
    assertThat(ranges.contains(0, 11, 1)).isFalse();
    assertThat(ranges.contains(0, 10, LOADED_NS)).isFalse();
    assertThat(ranges.contains(50, 60, LOADED_NS)).isTrue();
  }

  @Test
  void aFileOfAnEarlierRunIsColdAndLoadingStopsAtItsEnd(@TempDir Path folder) throws IOException {
    Files.write(folder.resolve("a.log"), new byte[100_000]);
    try (LogFile file = new FileDirectory(folder).open("a.log", OpenMode.READ_WRITE)) {
      assertThat(file.isResident(0, 1)).isFalse();
      for (int length : new int[] {10, 100_000, 200_000}) {
        FileSlice slice = file.slice(0, length);
        slice.load();
        slice.release();
      }
      assertThat(file.size()).isEqualTo(100_000);
    }
  }
}
