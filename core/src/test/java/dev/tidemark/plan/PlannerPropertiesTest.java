package dev.tidemark.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What holds for every plan, on seeded clusters with dead brokers, full disks and running moves.
 */
@Tag("random")
class PlannerPropertiesTest {
  private static final int SEEDS = 1_500 * Integer.getInteger("tidemark.rounds", 1);

  private static TestCluster draw(Random random) {
    int brokers = 2 + random.nextInt(8);
    TestCluster cluster =
        new TestCluster(
            random
                .ints(brokers, 'a', 'b' + random.nextInt(4))
                .mapToObj(Character::toString)
                .collect(Collectors.joining()));
    boolean isTroubled = random.nextBoolean();
    for (int id = 1; isTroubled && id <= brokers; id++) {
      if (random.nextInt(6) == 0) {
        cluster.states.put(
            id, random.nextBoolean() ? ClusterModel.State.DOWN : ClusterModel.State.CORDONED);
      }
    }
    for (int topic = random.nextInt(8); topic >= 0; topic--) {
      int used = 1 + random.nextInt(brokers);
      int factor = 1 + random.nextInt(Math.min(4, used));
      long maxBytes = 1L << random.nextInt(36);
      for (int i = random.nextBoolean() ? 0 : random.nextInt(20); i >= 0; i--) {
        TopicPartition id =
            cluster.add(
                topic == 3 ? "__consumer_offsets" : "t" + topic,
                random.nextLong(maxBytes),
                TestCluster.some(random, factor, used));
        if (isTroubled && random.nextInt(8) == 0) {
          cluster.start(id, TestCluster.some(random, factor, brokers));
        }
      }
    }
    for (int id = 1; id <= brokers; id++) {
      if (random.nextInt(4) == 0) {
        cluster.capacities.put(id, 100 * (1 + cluster.peakBytes(id) / (50 + random.nextInt(50))));
      }
    }
    return cluster;
  }

  private static Goal goal(Random random, int brokers) {
    Map<String, Integer> factors =
        random.nextInt(3) == 0 ? Map.of("t0", 1 + random.nextInt(4)) : Map.of();
    Set<Integer> leaving = Set.copyOf(TestCluster.some(random, 1 + random.nextInt(2), brokers));
    return switch (random.nextInt(6)) {
      case 0 -> Goal.drain(leaving);
      case 1 -> Goal.resize(Map.of("t0", 1 + random.nextInt(4), "t1", 1 + random.nextInt(4)));
      case 2 ->
          Goal.spread(
              "t0",
              Set.copyOf(TestCluster.some(random, 1 + random.nextInt(brokers), brokers)),
              factors);
      case 3 -> new Goal(leaving, factors, Goal.Extent.DISKS, null);
      default -> Goal.balance(factors);
    };
  }

  private interface Property {
    void check(TestCluster cluster, Goal goal, Plan plan);
  }

  private static void forAll(Property property) {
    int withMoves = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      TestCluster cluster = draw(random);
      Goal goal = goal(random, cluster.racks.size());
      Plan plan = cluster.plan(goal);
      withMoves += plan.moves().isEmpty() ? 0 : 1;
      try {
        property.check(cluster, goal, plan);
      } catch (AssertionError e) {
        throw new AssertionError("seed %s, %s: %s".formatted(seed, goal, e.getMessage()), e);
      }
    }
    assertThat(withMoves).isGreaterThan(SEEDS / 2);
  }

  @Test
  void noPlanReducesAPartitionsRacks() {
    forAll((cluster, goal, plan) ->
        plan.moves()
            .forEach(move ->
                assertThat(cluster.racksOf(move.to()))
                    .isGreaterThanOrEqualTo(
                        Math.min(
                            move.to().size(),
                            cluster.racksOf(cluster.partitions.get(move.partition()).target())))));
  }

  @Test
  void noPlanChangesAReplicationFactorUnasked() {
    forAll((cluster, goal, plan) ->
        plan.moves()
            .forEach(move -> {
              int before = cluster.partitions.get(move.partition()).target().size();
              assertThat(move.to()).doesNotHaveDuplicates();
              assertThat(move.to().size())
                  .isIn(before, goal.factors().getOrDefault(move.partition().topic(), before));
            }));
  }

  @Test
  void noPlanOverfillsADiskEvenBeforeOldReplicasAreDeleted() {
    forAll((cluster, goal, plan) -> {
      // No live broker knows the size of a partition without a leader.
      cluster.partitions.values().stream()
          .filter(one -> one.leader() < 0)
          .forEach(one -> cluster.sizes.put(one.id(), 0L));
      Map<Integer, Long> limits = new HashMap<>();
      cluster.capacities.forEach(
          (id, bytes) -> limits.put(id, Math.max(cluster.peakBytes(id), bytes / 100 * 90)));
      cluster.start(plan);
      limits.forEach((id, limit) -> assertThat(cluster.peakBytes(id)).isLessThanOrEqualTo(limit));
    });
  }

  @Test
  void newReplicasGoOnlyToBrokersThatTakeThem() {
    forAll((cluster, goal, plan) ->
        plan.moves()
            .forEach(move ->
                assertThat(move.to())
                    .filteredOn(id -> !move.from().contains(id))
                    .allMatch(id ->
                        goal.spread() == null
                            ? cluster.state(id) == ClusterModel.State.ACTIVE
                                && !goal.leaving().contains(id)
                            : cluster.state(id) != ClusterModel.State.DOWN
                                && goal.spread().brokers().contains(id))));
  }

  @Test
  void eachPartitionReachesTheGoalOrIsNamedInAnObstacle() {
    forAll((cluster, goal, plan) -> {
      cluster.start(plan);
      assertThat(cluster.partitions.values())
          .filteredOn(one ->
              plan.obstacles().stream()
                  .noneMatch(obstacle -> obstacle.subjects().contains(one.id().toString())))
          .allMatch(one ->
              Collections.disjoint(one.target(), goal.leaving())
                  && one.target().size()
                      == goal.factors().getOrDefault(one.id().topic(), one.target().size()));
    });
  }

  @Test
  void planningAgainWhileTheMovesRunChangesNothing() {
    forAll((cluster, goal, plan) -> {
      cluster.start(plan);
      assertThat(cluster.plan(goal).moves()).isEmpty();
    });
  }

  /** Ended moves free space, partitions and sizes that the first plan could not use. */
  @Test
  void planningAgainAfterTheMovesChangesNothingUnlessTheyFreedSomething() {
    forAll((cluster, goal, plan) -> {
      boolean freesSomething =
          plan.isLimitedByDisks()
              || cluster.partitions.values().stream()
                  .anyMatch(one -> one.isMoving() || one.leader() < 0);
      cluster.start(plan);
      cluster.finish();
      for (int round = 0; freesSomething && round < 5; round++) {
        cluster.apply(goal);
      }
      assertThat(cluster.plan(goal).moves()).isEmpty();
    });
  }

  @Test
  void theOrderOfTheInputDoesNotMatter() {
    forAll((cluster, goal, plan) -> {
      ClusterModel model = cluster.model();
      Collections.reverse(model.brokers());
      Collections.reverse(model.partitions());
      assertThat(Planner.plan(model, goal, TestCluster.LIMITS)).isEqualTo(plan);
    });
  }
}
