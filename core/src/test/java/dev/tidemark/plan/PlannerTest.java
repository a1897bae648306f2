package dev.tidemark.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.ReplicaTargets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PlannerTest {
  private static final Goal BALANCE = Goal.balance(Map.of());

  private static TestCluster striped(String racks, int partitions, long bytes) {
    TestCluster cluster = new TestCluster(racks);
    for (int i = 0; i < partitions; i++) {
      cluster.add("t", bytes, List.of(1 + i % 3, 1 + (i + 1) % 3, 1 + (i + 2) % 3));
    }
    return cluster;
  }

  private static List<Integer> replicas(Plan plan) {
    return plan.loads().stream().map(one -> one.after().replicas()).toList();
  }

  private static List<Integer> leaders(Plan plan) {
    return plan.loads().stream().map(one -> one.after().leaders()).toList();
  }

  @Test
  void aDrainedReplicaStaysInItsRackAndKeepsItsPosition() {
    TestCluster cluster = new TestCluster("aabb");
    cluster.add("t", 0, List.of(4, 1));
    cluster.add("t", 0, List.of(1, 4));
    assertThat(cluster.plan(Goal.drain(Set.of(4))).moves())
        .extracting(Plan.Move::to)
        .containsExactly(List.of(3, 1), List.of(1, 3));
  }

  @Test
  void theLastBrokerOfARackIsDrainedOnlyIfThatIsAllowed() {
    TestCluster cluster = striped("abca", 3, 0);
    Goal goal = Goal.drain(Set.of(3));
    assertThat(cluster.plan(goal).obstacles())
        .extracting(Plan.Obstacle::cause)
        .containsExactly(Plan.Cause.FEWER_RACKS);
    assertThat(replicas(Planner.plan(cluster.model(), goal, new PlanLimits(90, true))))
        .containsExactly(3, 3, 0, 3);
  }

  @Test
  void aNewBrokerSharesOnlyWithItsOwnRack() {
    for (Goal goal : List.of(BALANCE, Goal.spread("t", Set.of(1, 2, 3, 4), Map.of()))) {
      assertThat(replicas(striped("abca", 12, 0).plan(goal))).containsExactly(6, 12, 12, 6);
    }
  }

  @Test
  void aBalanceRestoresLostRacks() {
    TestCluster cluster = striped("aabc", 6, 0);
    cluster.apply(BALANCE);
    assertThat(cluster.partitions.values()).allMatch(one -> cluster.racksOf(one.replicas()) == 3);
  }

  @Test
  void aNewBrokerGetsTopicsOfOnePartitionThatAreSpreadOneByOne() {
    TestCluster cluster = new TestCluster("aaaa");
    List<String> topics = List.of("a", "b", "c", "d");
    topics.forEach(topic -> cluster.add(topic, 0, List.of(1, 2, 3)));
    topics.forEach(topic -> cluster.apply(Goal.spread(topic, Set.of(1, 2, 3, 4), Map.of())));
    assertThat(replicas(cluster.plan(Goal.drain(Set.of())))).containsOnly(3);
  }

  @Test
  void aHigherFactorAlsoSpreadsTheLeaders() {
    TestCluster cluster = new TestCluster("aaa");
    List.of("a", "b", "c").forEach(topic -> cluster.add(topic, 0, List.of(1)));
    assertThat(leaders(cluster.plan(Goal.resize(Map.of("a", 3, "b", 3, "c", 3))))).containsOnly(1);
  }

  @Test
  void aTopicsReplicasAndLeadersAreSpreadEvenly() {
    for (int partitions = 1; partitions < 40; partitions++) {
      Plan plan =
          striped("aaaaa", partitions, 0).plan(Goal.spread("t", Set.of(1, 2, 3, 4, 5), Map.of()));
      for (List<Integer> counts : List.of(replicas(plan), leaders(plan))) {
        assertThat(Collections.max(counts) - Collections.min(counts))
            .as("%s", counts)
            .isLessThanOrEqualTo(1);
      }
    }
  }

  @Test
  void aLowerFactorDropsTheDeadReplica() {
    TestCluster cluster = new TestCluster("abc");
    cluster.states.put(1, ClusterModel.State.DOWN);
    cluster.add("t", 0, List.of(1, 2, 3));
    assertThat(cluster.plan(Goal.resize(Map.of("t", 2))).moves())
        .extracting(Plan.Move::to)
        .containsExactly(List.of(2, 3));
  }

  @Test
  void aFillingDiskIsRelievedAndNotFilledAgain() {
    TestCluster cluster = striped("aaaa", 44, 20 * TestCluster.MB);
    cluster.capacities.put(1, 1_000 * TestCluster.MB);
    assertThat(replicas(cluster.apply(new Goal(Set.of(), Map.of(), Goal.Extent.DISKS, null))))
        .containsExactly(40, 44, 44, 4);
    cluster.capacities.put(1, 500 * TestCluster.MB);
    for (int round = 0; round < 5; round++) {
      cluster.apply(BALANCE);
    }
    assertThat(cluster.peakBytes(1)).isBetween(380 * TestCluster.MB, 425 * TestCluster.MB);
  }

  @Test
  void aNewBrokerGetsItsShareWithinATenthByMovingLittleMoreThanThat() {
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      int brokers = 3 + random.nextInt(8);
      TestCluster cluster = new TestCluster("a".repeat(brokers));
      for (int i = 0; i < brokers * (10 + seed); i++) {
        cluster.add(
            "t" + i % 7,
            (long) (Math.exp(random.nextGaussian()) * 500 * TestCluster.MB),
            TestCluster.some(random, 3, brokers));
      }
      cluster.apply(BALANCE);
      cluster.racks.put(brokers + 1, "a");

      Plan plan = cluster.plan(BALANCE);
      double share =
          plan.loads().stream().mapToLong(one -> one.after().bytes()).average().orElseThrow();
      assertThat(plan.loads())
          .as("seed %s", seed)
          .allMatch(one -> Math.abs(one.after().bytes() / share - 1) <= 0.1);
      assertThat(plan.bytes() / share).as("seed %s", seed).isLessThanOrEqualTo(1.2);
    }
  }

  @Test
  void internalTopicsGrowOnlyToTheirFullFactor() {
    TestCluster cluster = new TestCluster("aa");
    cluster.add("__consumer_offsets", 0, List.of(1));
    cluster.add("__transaction_state", 0, List.of(1));
    Map<String, String> configs = Map.of("transaction.state.log.replication.factor", "1");
    assertThat(TopicGrowth.due(cluster.model(), ReplicaTargets.ofInternalTopics(configs)))
        .isEmpty();
    cluster.racks.put(3, "a");
    assertThat(TopicGrowth.due(cluster.model(), ReplicaTargets.ofInternalTopics(configs)))
        .isEqualTo(Map.of("__consumer_offsets", 3));
  }
}
