package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.Segments;
import dev.tidemark.log.segment.TimeIndex;
import dev.tidemark.replica.HeldBackground;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A damaged index changes neither the result of a search by timestamp, nor retention. */
class DamagedTimeIndexTest {
  private static final int PER_SEGMENT = 16;
  private static final int MAX_DELTA_MS = 40;
  private static final int MAX_TIMESTAMP_AT = 35;

  private final LogFixture fixture = new LogFixture();
  private final long startMs = fixture.clock.wallMs() - MAX_DELTA_MS;
  private final List<Long> timestamps = new ArrayList<>();

  /** Two segments whose timestamps mostly rise, but also repeat and fall. */
  private PartitionLog write() throws Exception {
    fixture.settings = fixture.settings.withIndexIntervalBytes(100);
    PartitionLog log = fixture.open();
    Random random = new Random(1);
    for (int i = 0; i < 2 * PER_SEGMENT; i++) {
      if (i == PER_SEGMENT) {
        log.rolls().roll();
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
    assertSearchesMatch(log, damage, 0);
  }

  private void assertSearchesMatch(PartitionLog log, String damage, long maxDelayMs)
      throws Exception {
    List<Long> kept = timestamps.subList(0, (int) log.logEndOffset());
    for (long time = startMs; time <= startMs + MAX_DELTA_MS; time++) {
      long wanted = time;
      long expected = kept.stream().takeWhile(one -> one < wanted).count();
      TimestampedOffset found = log.lookups().offsetForTimestamp(time, kept.size());
      assertThat(found == null ? kept.size() : found.offset()).as(damage).isEqualTo(expected);
    }
    assertThat(log.lookups().maxTimestamp(kept.size()).offset())
        .isEqualTo(kept.indexOf(Collections.max(kept)));
    Segments segments = log.state().segments;
    for (int i = 0; i < segments.count(); i++) {
      List<Long> own = kept.subList(i * PER_SEGMENT, Math.min(kept.size(), (i + 1) * PER_SEGMENT));
      assertThat(segments.get(i).largestTimestampMs())
          .as(damage)
          .isBetween(Collections.max(own), Collections.max(own) + maxDelayMs);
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
    String name = FileNames.of(endOffset - endOffset % PER_SEGMENT, suffix);
    write().close(true);
    for (byte[] damaged : damagedVersionsOf(fixture.dir().readAll(name))) {
      DamagedTimeIndexTest fresh = new DamagedTimeIndexTest();
      PartitionLog written = fresh.write();
      written.close(true);
      fresh.replace(name, damaged);
      PartitionLog log = fresh.resume(written);
      assertSearchesMatch(log, Arrays.toString(damaged));

      log.truncation().truncateTo(endOffset);

      assertSearchesMatch(log, Arrays.toString(damaged));
    }
  }

  /** The test restores each byte as the scrubber would. */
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

      assertSearchesMatch(log, "byte " + at, MAX_DELTA_MS);
      log.close(true);
    }
  }

  private void flip(String suffix, int position, int mask) throws Exception {
    String name = FileNames.of(0, suffix);
    fixture.overwrite(name, position, (byte) (fixture.dir().readAll(name)[position] ^ mask));
  }

  private int sizeOf(String suffix) throws Exception {
    return (int) fixture.dir().size(FileNames.of(0, suffix));
  }

  /** Ten batches, of which all but the first have an offset entry. */
  private PartitionLog writeLargeBatches(long firstMs, int stepMs) throws Exception {
    PartitionLog log = fixture.open();
    for (int i = 0; i < 10; i++) {
      append(log, firstMs + (long) i * stepMs, "x".repeat(5_000));
    }
    return log;
  }

  @Test
  void aRaisedOffsetOfTheLastEntryHidesNoLargerTimestampFromATruncation() throws Exception {
    PartitionLog log = fixture.open();
    append(log, startMs, "x".repeat(5_000));
    for (int deltaMs : new int[] {1, 6, 1, 7}) {
      append(log, startMs + deltaMs, "v");
    }
    log.close(true);
    flip(FileNames.TIME_INDEX, TimeIndex.ENTRY_BYTES - 1, 2); // 1 becomes 3
    log = open(true);

    log.truncation().truncateTo(4);

    assertSearchesMatch(log, "after the truncation");
  }

  @Test
  void aDamagedTimestampFarInTheFutureDoesNotStallRetention() throws Exception {
    writeLargeBatches(startMs, 0).close(true);
    flip(FileNames.LOG, sizeOf(FileNames.LOG) / 10 * 4 + MAX_TIMESTAMP_AT + 1, 1);

    assertThat(open(true).state().segments.first().largestTimestampMs()).isEqualTo(startMs);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void bitRotBesideADamagedEntryLeavesTheLogOnline(boolean isEntryLost) throws Exception {
    PartitionLog log = writeLargeBatches(startMs, 1);
    log.rolls().roll();
    log.close(true);
    flip(FileNames.LOG, 200, 1);
    int lastEntry = sizeOf(FileNames.TIME_INDEX) - TimeIndex.ENTRY_BYTES;
    if (isEntryLost) {
      fixture.truncateFile(FileNames.of(0, FileNames.TIME_INDEX), lastEntry);
    } else {
      flip(FileNames.TIME_INDEX, lastEntry + 1, 1);
    }

    assertThat(open(true).state().segments.first().largestTimestampMs()).isEqualTo(startMs + 9);
  }

  @Test
  void aPatchRestoresATimestampThatTheStartupCouldNotTrust() throws Exception {
    long futureMs = startMs + 60_000;
    writeLargeBatches(futureMs, 1).close(true);
    String name = FileNames.of(0, FileNames.LOG);
    byte[] intact = fixture.dir().readAll(name);
    int last = intact.length / 10 * 9;
    flip(FileNames.LOG, last + 200, 1);
    fixture.truncateFile(FileNames.of(0, FileNames.TIME_INDEX), TimeIndex.ENTRY_BYTES);
    PartitionLog log = open(true);

    boolean isPatched =
        log.scrubbing()
            .patch(
                log.scrubbing().plan(0, 10, 10),
                new Damage(name, last, intact.length - last, 9, 10, "checksum mismatch"),
                Arrays.copyOfRange(intact, last, intact.length),
                new HeldBackground(),
                () -> {});

    assertThat(isPatched).isTrue();
    assertThat(log.lookups().offsetForTimestamp(futureMs + 9, 10).offset()).isEqualTo(9);
  }

  @Test
  void aPositionAtTheEndOfTheFileDoesNotEmptyTheLog() throws Exception {
    writeLargeBatches(startMs, 1).close(true);
    byte[] position = ByteBuffer.allocate(Integer.BYTES).putInt(sizeOf(FileNames.LOG)).array();
    fixture.overwrite(
        FileNames.of(0, FileNames.OFFSET_INDEX),
        sizeOf(FileNames.OFFSET_INDEX) - position.length,
        position);

    assertThat(open(true).logEndOffset()).isEqualTo(10);
  }

  private PartitionLog resume(PartitionLog closed) throws Exception {
    LogSummary summary = LogSummary.of(closed.state());
    return PartitionLog.resume(
        LogFixture.ID, fixture.dir(), fixture.settings, summary, true, fixture.clock);
  }

  @Test
  void aResumedLogWithAPartialEntryCanRoll() throws Exception {
    PartitionLog written = writeLargeBatches(startMs, 1);
    written.close(true);
    fixture.truncateFile(
        FileNames.of(0, FileNames.OFFSET_INDEX), sizeOf(FileNames.OFFSET_INDEX) - 1);
    PartitionLog log = resume(written);

    log.rolls().roll();

    assertThat(log.files().segmentCount()).isEqualTo(2);
  }

  /** A scan on the shard would find the timestamp that the test changes after the preparation. */
  @Test
  void aPreparedTruncationLeavesNoScanForTheShard() throws Exception {
    PartitionLog written = writeLargeBatches(startMs, 1);
    written.close(true);
    fixture.truncateFile(FileNames.of(0, FileNames.TIME_INDEX), 0);
    PartitionLog log = resume(written);
    PreparedTruncation prepared = new PreparedTruncation(log, 9);
    prepared.run();
    byte[] later = ByteBuffer.allocate(Long.BYTES).putLong(startMs + 20).array();
    fixture.overwrite(FileNames.of(0, FileNames.LOG), MAX_TIMESTAMP_AT, later);

    log.truncation().truncateToAsync(9, prepared).runAndComplete();

    assertThat(log.state().segments.first().largestTimestampMs()).isEqualTo(startMs + 8);
  }

  @Test
  void aLostEntryIsNoticedAfterALongRunOfEqualTimestamps() throws Exception {
    PartitionLog log = fixture.open();
    for (int i = 0; i < 30; i++) {
      append(log, startMs, "x".repeat(100_000));
    }
    append(log, startMs + 1, "late");
    log.rolls().roll();
    log.close(true);
    fixture.truncateFile(FileNames.of(0, FileNames.TIME_INDEX), TimeIndex.ENTRY_BYTES);

    assertThat(open(true).lookups().offsetForTimestamp(startMs + 1, 31).offset()).isEqualTo(30);
  }
}
