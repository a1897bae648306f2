package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.RewoundCluster.Clocks;
import dev.tidemark.sim.RewoundCluster.Rewind;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RewoundClusterTest {
  @ParameterizedTest
  @EnumSource
  void noProducerIdIsIssuedTwiceWhateverTheClocksShow(Rewind rewind) throws IOException {
    long seed = 0;
    for (int round = 0; round < Integer.getInteger("tidemark.rounds", 1); round++) {
      for (Clocks clocks : Clocks.values()) {
        assertThat(new RewoundCluster(++seed, null).run(rewind, clocks))
            .as("seed %d with clocks %s", seed, clocks)
            .isEmpty();
      }
    }
  }
}
