package dev.tidemark.log;

import static org.apache.kafka.common.requests.ListOffsetsRequest.MAX_TIMESTAMP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Timestamp searches and truncations that read in the background. */
class LogViewTest {
  private static final String OUTDATED = "outdated";
  private static final int PRODUCERS = 5;

  private final LogFixture fixture = new LogFixture();
  private final PageCache cache = new PageCache();
  private final FakeShard shard = new FakeShard();
  private final List<Object> results = new ArrayList<>();

  /** Has several segments, unordered timestamps, and open, committed and aborted transactions. */
  private PartitionLog randomLog(LogFixture on, long seed) throws Exception {
    LogConfig settings = on.settings.withSegmentBytes(8_000).withIndexIntervalBytes(200);
    PartitionLog log =
        PartitionLog.open(
            LogFixture.ID, cache.over(on.dir()), settings, LogOpenOptions.unknown(), on.clock);
    Random random = new Random(seed);
    int[] sequences = new int[PRODUCERS];
    for (int i = 0; i < 300; i++) {
      long timestampMs = on.clock.wallMs() + i + random.nextInt(50);
      int id = random.nextInt(PRODUCERS);
      ByteBuffer batch;
      if (random.nextInt(4) == 0) {
        batch = Batches.marker(id, 0, random.nextBoolean(), 0, timestampMs);
      } else {
        batch = Batches.transactional(id, 0, sequences[id], timestampMs, "a", "b");
        sequences[id] += 2;
      }
      log.append(batch, 1, AppendOrigin.COORDINATOR);
    }
    return log;
  }

  private void startSearch(PartitionLog log, long timestampMs, long endOffset) {
    results.clear();
    TimestampSearch.start(
        log,
        timestampMs,
        endOffset,
        shard,
        found -> results.add(Optional.ofNullable(found)),
        () -> results.add(OUTDATED),
        results::add);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aSearchReadsOnlyInTheBackgroundAndFindsWhatTheLogFinds(long seed) throws Exception {
    PartitionLog log = randomLog(fixture, seed);
    Random random = new Random(seed);
    log.retention().advanceLogStartOffset(random.nextInt(100), log.logEndOffset());
    cache.evictAll();
    for (int i = 0; i < 100; i++) {
      long timestampMs = i % 5 == 0 ? MAX_TIMESTAMP : fixture.clock.wallMs() + random.nextInt(400);
      long end = 100 + random.nextLong(log.logEndOffset() - 99);
      cache.coldReads.clear();
      startSearch(log, timestampMs, end);
      assertThat(cache.coldReads).isEmpty();
      shard.runAll();
      assertThat(results)
          .containsExactly(
              Optional.ofNullable(
                  timestampMs == MAX_TIMESTAMP
                      ? log.lookups().maxTimestamp(end)
                      : log.lookups().offsetForTimestamp(timestampMs, end)));
    }
  }

  @Test
  void aSearchSurvivesAppendsButNotTruncationOrRetentionAndRecreatesNoFile() throws Exception {
    PartitionLog log = randomLog(fixture, 1);
    startSearch(log, 0, log.logEndOffset());
    fixture.append(log, 1, "v");
    log.rolls().roll();
    shard.runAll();
    assertThat(results).containsExactly(Optional.of(log.lookups().offsetForTimestamp(0, 1)));

    startSearch(log, 0, log.logEndOffset());
    log.truncation().truncateTo(400);
    shard.runAll();
    assertThat(results).containsExactly(OUTDATED);

    log.retention().advanceLogStartOffset(300, 300);
    startSearch(log, 0, log.logEndOffset());
    assertThat(log.retention().deleteOldSegments(300)).isPositive();
    List<String> files = fixture.dir().list();
    shard.runAll();
    assertThat(results).containsExactly(OUTDATED);
    assertThat(fixture.dir().list()).isEqualTo(files);
  }

  @Test
  void aFailureOfTheCallbackDoesNotReachTheShard() throws Exception {
    PartitionLog log = randomLog(fixture, 1);
    RuntimeException failure = new IllegalStateException("the response failed");
    TimestampSearch.start(
        log,
        0,
        10,
        shard,
        found -> {
          throw failure;
        },
        () -> results.add(OUTDATED),
        results::add);
    shard.runAll();
    assertThat(results).containsExactly(failure);
  }

  @Test
  void aPreparedTruncationReplaysNothingOnTheShardAndLeavesTheSameProducers() throws Exception {
    for (int seed = 0; seed < 30; seed++) {
      PartitionLog log = randomLog(new LogFixture(), seed);
      PartitionLog expected = randomLog(new LogFixture(), seed);
      long offset = new Random(seed).nextLong(log.logEndOffset());
      expected.truncation().truncateTo(offset);

      PreparedTruncation prepared = new PreparedTruncation(log, offset);
      prepared.run();
      for (String name : log.dir().list()) {
        if (name.endsWith(FileNames.SNAPSHOT)) {
          log.dir().delete(name); // a replay would fail without it
        }
      }
      log.truncation().truncateToAsync(offset, prepared).runAndComplete();

      assertSameProducers(log, expected);
    }
  }

  @Test
  void aTruncationIgnoresStatePreparedForOtherRecords() throws Exception {
    PartitionLog log = randomLog(fixture, 1);
    PartitionLog expected = randomLog(new LogFixture(), 1);
    PreparedTruncation prepared = new PreparedTruncation(log, 300);
    prepared.run();
    for (PartitionLog one : List.of(log, expected)) {
      one.truncation().truncateTo(100);
      while (one.logEndOffset() < 310) {
        fixture.append(one, 2, "v");
      }
    }
    expected.truncation().truncateTo(300);
    log.truncation().truncateToAsync(300, prepared).runAndComplete();
    assertSameProducers(log, expected);
  }

  private static void assertSameProducers(PartitionLog log, PartitionLog expected)
      throws IOException {
    long end = expected.logEndOffset();
    assertThat(log.logEndOffset()).isEqualTo(end);
    assertThat(log.producers().entries()).isEqualTo(expected.producers().entries());
    assertThat(log.lastStableOffset(end)).isEqualTo(expected.lastStableOffset(end));
    assertThat(log.abortedTransactions(0, end)).isEqualTo(expected.abortedTransactions(0, end));
  }
}
