package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FeatureTest {
  @ParameterizedTest
  @EnumSource
  void everyGroupOfSeedsRunsWithAndWithoutAFeature(Feature feature) {
    for (long first = 1; first < 100; first += Feature.GROUP_SIZE) {
      assertThat(draws(first, Feature.GROUP_SIZE))
          .anyMatch(drawn -> drawn.contains(feature))
          .anyMatch(drawn -> !drawn.contains(feature));
    }
  }

  @Test
  void theNightlySeedsCombineAllFeatures() {
    assertThat(draws(1, FaultRunsIT.LONG_RUNS)).contains(EnumSet.allOf(Feature.class));
  }

  private static List<Set<Feature>> draws(long firstSeed, int count) {
    return LongStream.range(firstSeed, firstSeed + count).mapToObj(Feature::drawnBy).toList();
  }
}
