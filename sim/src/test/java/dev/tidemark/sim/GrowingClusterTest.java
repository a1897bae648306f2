package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A single node that becomes a cluster. */
class GrowingClusterTest {
  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void onlyTopicsThatTookTheDefaultGainReplicas(long seed) throws IOException {
    assertThat(new GrowingCluster(seed, null).run()).isEmpty();
  }
}
