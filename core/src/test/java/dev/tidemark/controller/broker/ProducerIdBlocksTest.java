package dev.tidemark.controller.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualClock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerIdBlocksTest {
  private static final long NOW_MS = 1_800_000_000_000L;
  private static final long NONE = -1;

  private final VirtualClock clock = new VirtualClock(NOW_MS);
  private long processes;

  private ProducerIdBlocks newProcess(String clusterId) {
    return new ProducerIdBlocks(clusterId, clock, new SeededRandomness(++processes));
  }

  @Test
  void aRestoredCounterStartsAboveEveryBlockThatWasIssuedSinceTheBackup() {
    ProducerIdBlocks original = newProcess("main");
    long backedUp = original.firstId(NONE) + 1_000;
    long counter = backedUp;
    for (int block = 0; block < 100_000; block++) {
      clock.advanceMs(1);
      counter = original.firstId(counter) + 1_000;
    }
    clock.advanceMs(1);

    assertThat(newProcess("main").firstId(backedUp)).isGreaterThanOrEqualTo(counter);
    assertThat(newProcess("main").firstId(NONE)).isGreaterThanOrEqualTo(counter);
  }

  @Test
  void clustersThatStartTogetherAreFarApart() {
    long[] firstIds =
        IntStream.range(0, 100)
            .mapToLong(i -> newProcess("c" + i).firstId(NONE))
            .sorted()
            .toArray();

    for (int i = 1; i < firstIds.length; i++) {
      assertThat(firstIds[i] - firstIds[i - 1]).isGreaterThan(1_000_000_000L);
    }
  }

  @Test
  void aCounterAheadOfTheClockSkipsOncePerProcessEvenIfItsFirstBlockIsNotCommitted() {
    long ahead = newProcess("main").firstId(NONE) + 1_000;
    clock.jumpWallMs(-60_000);
    ProducerIdBlocks blocks = newProcess("main");

    long first = blocks.firstId(ahead);
    assertThat(first).isGreaterThan(ahead).isNotEqualTo(newProcess("main").firstId(ahead));
    assertThat(blocks.firstId(ahead)).isEqualTo(first);
    assertThat(blocks.firstId(first + 1_000)).isEqualTo(first + 1_000);
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, -1, 0, NOW_MS, (7L << 40) - 1, 7L << 40, Long.MAX_VALUE})
  void aDoubleHoldsTheIdsWhateverTheClockShows(long wallMs) {
    for (int i = 0; i < 1_000; i++) {
      var blocks = new ProducerIdBlocks("c" + i, new VirtualClock(wallMs), new SeededRandomness(i));
      assertThat(blocks.firstId(NONE)).isBetween(0L, (1L << 53) - 1_000_000);
    }
  }
}
