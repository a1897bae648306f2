package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class PrefetchTest {
  private final FakeShard shard = new FakeShard();
  private final VirtualDisk disk = new VirtualDisk(1);
  private final PageCache cache = new PageCache();
  private final Random random = new Random(1);
  private final PartitionLog log;

  PrefetchTest() throws Exception {
    LogId id = new LogId("events", 0, new Uuid(1, 2));
    log =
        PartitionLog.open(
            id,
            cache.over(disk.root().directory(id.dirName())),
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            shard.clock());
    for (int i = 0; i < 1_500; i++) { // enough for the index to reach its file
      append(i % 100 == 0 ? 60_000 : random.nextInt(5_000));
    }
  }

  private void append(int bytes) throws Exception {
    log.append(
        Batches.plain(shard.clock().wallMs(), "a", "x".repeat(bytes)), 0, AppendOrigin.CLIENT);
  }

  /** Returns the number of rounds. */
  private int prefetch(long offset, int maxBytes) {
    for (int round = 0; ; round++) {
      Prefetch prefetch = new Prefetch(maxBytes);
      if (prefetch.add(log, offset, maxBytes, Long.MAX_VALUE) == Prefetch.Ready.NOW) {
        assertThat(prefetch.isEmpty()).isTrue();
        return round;
      }
      assertThat(round).isLessThan(Prefetch.MAX_ROUNDS);
      prefetch.start(shard, () -> {});
      shard.runAll();
    }
  }

  private long read(long offset, int maxBytes) throws IOException, LogOffsetOutOfRangeException {
    LogRead read = log.read(offset, maxBytes, true, Long.MAX_VALUE);
    assertThat(read.copyAndRelease(Integer.MAX_VALUE).remaining()).isPositive();
    return read.nextOffset();
  }

  @Test
  void aReadAtAnyOffsetFindsItsIndexHeadersAndBatchesLoaded() throws Exception {
    for (int i = 0; i < 500; i++) {
      cache.evictAll();
      long offset = random.nextLong(log.logEndOffset());
      int maxBytes = random.nextInt(1 << random.nextInt(18));
      assertThat(prefetch(offset, maxBytes)).isPositive();
      read(offset, maxBytes);
    }
    assertThat(cache.coldReads).isEmpty();
    assertThat(disk.slicesInUse()).isZero();
  }

  @Test
  void aTaskThatFailsBeforeItStartsReleasesItsSlices() throws IOException {
    cache.evictAll();
    Prefetch prefetch = new Prefetch(1_000);
    assertThat(prefetch.add(log, 5, 1_000, Long.MAX_VALUE)).isEqualTo(Prefetch.Ready.WHEN_LOADED);

    prefetch.start(
        new Background() {
          @Override
          public <T> void run(String queue, Work<T> work, Reply<T> reply) {
            reply.fail(new IllegalStateException("injected"));
          }
        },
        () -> {});

    assertThat(disk.slicesInUse()).isZero();
  }

  @Test
  void aPlanThatThrowsReleasesItsSlices() throws IOException {
    cache.evictAll();
    Consumer<Prefetch> reads =
        prefetch -> {
          prefetch.add(log, 5, 1_000, Long.MAX_VALUE);
          assertThat(disk.slicesInUse()).isPositive();
          throw new IllegalStateException("injected");
        };

    assertThatThrownBy(() -> Prefetch.plan(1_000, reads)).hasMessage("injected");

    assertThat(disk.slicesInUse()).isZero();
  }

  @Test
  void aTaskThatCannotBeSubmittedReleasesItsSlices() throws IOException {
    cache.evictAll();
    Prefetch prefetch = new Prefetch(1_000);
    assertThat(prefetch.add(log, 5, 1_000, Long.MAX_VALUE)).isEqualTo(Prefetch.Ready.WHEN_LOADED);
    Background rejecting =
        new Background() {
          @Override
          public <T> void run(String queue, Work<T> work, Reply<T> reply) {
            throw new IllegalStateException("injected");
          }
        };

    assertThatThrownBy(() -> prefetch.start(rejecting, () -> {})).hasMessage("injected");

    assertThat(disk.slicesInUse()).isZero();
  }

  /** As in a compacted log, where a read that starts in a gap may continue in the next segment. */
  @Test
  void aReadInAGapFindsTheBatchesAfterItLoaded() throws Exception {
    log.updateConfig(LogConfig.defaults().withCompact(true));
    long start = log.logEndOffset();
    for (int i = 0; i < 60; i++) {
      if (i % 10 == 0) {
        log.rolls().roll();
      }
      log.appendReplicated(
          Batches.plain(shard.clock().wallMs(), "x".repeat(random.nextInt(9_000)))
              .putLong(0, log.logEndOffset() + 2)
              .putInt(12, 0));
      if (i % 10 == 9 && i < 59) {
        log.appendReplicated(
            Batches.plain(shard.clock().wallMs(), "x")
                .putLong(0, log.logEndOffset() + 2)
                .putInt(12, 0));
        log.truncation().truncateTo(log.logEndOffset() - 1);
      }
    }
    for (int maxBytes : new int[] {1, 3_000, 20_000}) {
      for (long offset = start; offset < log.logEndOffset(); offset++) {
        cache.evictAll();
        prefetch(offset, maxBytes);
        read(offset, maxBytes);
      }
    }
    assertThat(cache.coldReads).isEmpty();
  }

  @Test
  void aSequentialReaderWaitsForFewOfItsReads() throws Exception {
    cache.evictAll();
    int reads = 0;
    int rounds = 0;
    for (long offset = 0; offset < log.logEndOffset(); reads++) {
      rounds += prefetch(offset, 100_000);
      offset = read(offset, 100_000);
    }
    assertThat(cache.coldReads).isEmpty();
    assertThat(rounds).isLessThan(reads / 2);
  }

  @Test
  void aReaderAtTheTailOfAColdLogDoesNotWait() throws Exception {
    cache.evictAll();
    long offset = log.logEndOffset();
    assertThat(prefetch(offset, 1 << 20)).isZero();
    append(10);
    assertThat(prefetch(offset, 1 << 20)).isZero();
    read(offset, 1 << 20);
    assertThat(cache.coldReads).isEmpty();
  }

  @Test
  void dataBeyondMaxBytesIsNotLoaded() throws Exception {
    cache.evictAll();
    prefetch(0, 1); // the index
    long before = cache.loadedBytes;
    Prefetch prefetch = new Prefetch(10_000);
    assertThat(prefetch.add(log, 1_100, 1 << 20, Long.MAX_VALUE))
        .isEqualTo(Prefetch.Ready.WHEN_LOADED);
    assertThat(prefetch.add(log, 2_100, 1 << 20, Long.MAX_VALUE)).isEqualTo(Prefetch.Ready.LATER);
    prefetch.start(shard, () -> {});
    shard.runAll();
    assertThat(cache.loadedBytes - before).isBetween(10_000L, 200_000L);
  }
}
