package dev.tidemark.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ToleranceTest {
  private static final Redundancy THREE = Redundancy.ofQuorum(List.of(1, 2, 3));

  @Test
  void theWeakestOfQuorumAndTopicsSetsEachNumber() {
    Tolerance tolerance =
        Tolerance.of(
            Redundancy.ofQuorum(List.of(1, 2, 9)),
            Map.of(
                "orders",
                Set.of(THREE),
                "__consumer_offsets",
                Set.of(THREE, new Redundancy(List.of(1, 2, 4), 2))),
            Map.of(1, "a", 2, "b", 3, "c", 4, "a"));

    assertThat(tolerance.statement())
        .isEqualTo(
            "The cluster can lose 1 node, limited by the quorum and 1 topic and 1 internal topic (orders, __consumer_offsets). It can lose no rack, limited by 1 internal topic (__consumer_offsets). That assumes a separate rack for each of the nodes [9].");
    assertThat(tolerance.withoutNames().toString()).doesNotContain("orders", "__consumer_offsets");
  }

  @Test
  void aSingleVoterLimitsThreeReplicas() {
    assertThat(
            Tolerance.of(
                    Redundancy.ofQuorum(List.of(1)), Map.of("orders", Set.of(THREE)), Map.of(1, ""))
                .statement())
        .isEqualTo("The cluster can lose no node, limited by the quorum. No broker has a rack.");
  }

  @Test
  void theNumberOfRacksAgreesWithTryingEveryLoss() {
    Random random = new Random(1);
    for (int round = 0; round < 1_000; round++) {
      int[] rackOf = random.ints(1 + random.nextInt(7), 0, 4).toArray();
      Map<Integer, String> racks = new TreeMap<>();
      IntStream.range(0, rackOf.length).forEach(id -> racks.put(id, "rack" + rackOf[id]));
      int needed = 1 + random.nextInt(rackOf.length);
      int smallestFatalLoss =
          IntStream.range(0, 1 << 4)
              .filter(lost ->
                  Arrays.stream(rackOf).filter(rack -> (lost & (1 << rack)) == 0).count() < needed)
              .map(Integer::bitCount)
              .min()
              .orElseThrow();

      assertThat(new Redundancy(List.copyOf(racks.keySet()), needed).spareRacks(racks))
          .as("%d of %s", needed, racks)
          .isEqualTo(smallestFatalLoss - 1);
    }
  }
}
