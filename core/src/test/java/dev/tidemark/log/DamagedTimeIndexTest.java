package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No damage to an index changes the result of a search by timestamp, or of retention. */
class DamagedTimeIndexTest {
  private static final int PER_SEGMENT = 16;
  private static final int MAX_DELTA_MS = 40;

  private final LogFixture fixture = new LogFixture();
  private final long startMs = fixture.clock.wallMs();
  private final List<Long> timestamps = new ArrayList<>();

  /** Two segments whose timestamps mostly rise, but also repeat and fall. */
  private PartitionLog write() throws Exception {
    fixture.settings = fixture.settings.withIndexIntervalBytes(100);
    PartitionLog log = fixture.open();
    Random random = new Random(1);
    for (int i = 0; i < 2 * PER_SEGMENT; i++) {
      if (i == PER_SEGMENT) {
        log.roll();
      }
      append(log, startMs + i + random.nextInt(6), "v");
    }
    return log;
  }

  private void append(PartitionLog log, long timestampMs, String value) throws Exception {
    log.append(Batches.plain(timestampMs, value), 1, AppendOrigin.CLIENT);
    timestamps.add(timestampMs);
  }

  private PartitionLog open(boolean isClean) throws Exception {
    return fixture.open(new LogOpenOptions(isClean, timestamps.size() - (isClean ? 0 : 1), 0));
  }

  private void assertSearchesMatch(PartitionLog log, String damage) throws Exception {
    List<Long> kept = timestamps.subList(0, (int) log.logEndOffset());
    for (long time = startMs; time <= startMs + MAX_DELTA_MS; time++) {
      long wanted = time;
      long expected = kept.stream().takeWhile(one -> one < wanted).count();
      TimestampedOffset found = log.offsetForTimestamp(time, kept.size());
      assertThat(found == null ? kept.size() : found.offset()).as(damage).isEqualTo(expected);
    }
    Segments segments = log.state().segments;
    for (int i = 0; i < segments.count(); i++) {
      List<Long> own = kept.subList(i * PER_SEGMENT, Math.min(kept.size(), (i + 1) * PER_SEGMENT));
      assertThat(segments.get(i).largestTimestampMs())
          .as(damage)
          .isEqualTo(own.stream().mapToLong(Long::longValue).max().orElseThrow());
    }
  }

  /** Every shorter content, and the content with each of some bits changed. */
  private static List<byte[]> damagedVersionsOf(byte[] intact) {
    List<byte[]> versions = new ArrayList<>();
    for (int at = 0; at < intact.length; at++) {
      versions.add(Arrays.copyOf(intact, at));
      for (int mask : new int[] {1, 2, 4, 8, 128}) {
        byte[] changed = intact.clone();
        changed[at] ^= (byte) mask;
        versions.add(changed);
      }
    }
    return versions;
  }

  private void replace(String name, byte[] content) throws Exception {
    try (LogFile file = fixture.dir().open(name, OpenMode.READ_WRITE)) {
      file.truncate(0);
      file.write(ByteBuffer.wrap(content), 0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, .timeindex, true",
    "0, .timeindex, false",
    "16, .timeindex, true",
    "0, .index, true",
    "16, .index, true"
  })
  void afterARestart(int baseOffset, String suffix, boolean isClean) throws Exception {
    write().close(true);
    String name = FileNames.of(baseOffset, suffix);
    for (byte[] damaged : damagedVersionsOf(fixture.dir().readAll(name))) {
      replace(name, damaged);

      PartitionLog log = open(isClean);

      assertSearchesMatch(log, Arrays.toString(damaged));
      log.close(true);
    }
  }

  /** A log that is resumed from its checkpoint does not check its indexes. */
  @ParameterizedTest
  @CsvSource({".timeindex, 11", ".timeindex, 27", ".index, 11", ".index, 27"})
  void afterATruncationOfAResumedLog(String suffix, int endOffset) throws Exception {
    String name = FileNames.of(endOffset / PER_SEGMENT * PER_SEGMENT, suffix);
    write().close(true);
    for (byte[] damaged : damagedVersionsOf(fixture.dir().readAll(name))) {
      DamagedTimeIndexTest fresh = new DamagedTimeIndexTest();
      PartitionLog written = fresh.write();
      written.close(true);
      fresh.replace(name, damaged);
      LogFixture files = fresh.fixture;
      LogSummary summary = LogSummary.of(written.state());
      PartitionLog log =
          PartitionLog.resume(
              LogFixture.ID, files.dir(), files.settings, summary, true, files.clock);
      assertSearchesMatch(log, Arrays.toString(damaged));

      log.truncateTo(endOffset);

      assertSearchesMatch(log, Arrays.toString(damaged));
    }
  }

  @Test
  void theIndexOfARolledSegmentIsRebuilt() throws Exception {
    write().close(true);
    String name = FileNames.of(0, FileNames.TIME_INDEX);
    byte[] intact = fixture.dir().readAll(name);
    fixture.truncateFile(name, TimeIndex.ENTRY_BYTES);

    open(true).close(true);

    assertThat(fixture.dir().readAll(name)).isEqualTo(intact);
  }

  /** A rebuild would take the log offline, whereas the scrubber can patch the batch. */
  @Test
  void aDamagedBatchDoesNotContradictTheIndex() throws Exception {
    write().close(true);
    String name = FileNames.of(0, FileNames.LOG);
    byte[] intact = fixture.dir().readAll(name);
    int batchBytes = intact.length / PER_SEGMENT;
    for (int at = intact.length - 5 * batchBytes; at < intact.length; at++) {
      if (at % batchBytes < 27) {
        continue; // the startup checks where a segment ends
      }
      byte[] damaged = intact.clone();
      damaged[at] ^= 16;
      replace(name, damaged);
      PartitionLog log = open(true);
      replace(name, intact);

      assertSearchesMatch(log, "byte " + at);
      log.close(true);
    }
  }

  @Test
  void aLostEntryIsNoticedAfterALongRunOfEqualTimestamps() throws Exception {
    PartitionLog log = fixture.open();
    for (int i = 0; i < 30; i++) {
      append(log, startMs, "x".repeat(100_000));
    }
    append(log, startMs + 1, "late");
    log.roll();
    log.close(true);
    fixture.truncateFile(FileNames.of(0, FileNames.TIME_INDEX), TimeIndex.ENTRY_BYTES);

    assertThat(open(true).offsetForTimestamp(startMs + 1, 31).offset()).isEqualTo(30);
  }
}
