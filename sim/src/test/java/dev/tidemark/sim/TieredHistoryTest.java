package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TieredHistoryTest {
  static LongStream seeds() {
    long first = Long.getLong("tidemark.tiering.seed", 1);
    return LongStream.range(first, first + 6L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aTieredTopicAnswersAsItsUntieredTwin(long seed) throws IOException {
    assertThat(new TieredHistory(seed, null).run()).as("seed %d", seed).isEmpty();
  }

  /** DeleteRecords removes a producer's last batch but not its marker, and a new replica leads. */
  @Test
  void aProducerThatIsLeftWithOnlyAMarkerGoesOnInANewEpoch() throws IOException {
    assertThat(new TieredHistory(88001088, null).run()).isEmpty();
  }
}
