package dev.tidemark.healing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Goal;
import dev.tidemark.plan.Plan;
import dev.tidemark.plan.PlanLimits;
import dev.tidemark.plan.Planner;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Plans for four serving brokers, with partitions of 1 GB. Broker 5 is dead. */
class HealingPlanTest {
  private static final long GB = 1_000_000_000;
  private final List<ClusterModel.Partition> partitions = new ArrayList<>();

  private void add(
      int count, List<Integer> replicas, List<Integer> adding, List<Integer> removing) {
    List<Integer> isr = replicas.stream().filter(id -> id != 5 && !adding.contains(id)).toList();
    for (int i = 0; i < count; i++) {
      partitions.add(
          new ClusterModel.Partition(
              new TopicPartition("t", partitions.size()),
              replicas,
              adding,
              removing,
              isr,
              isr.get(0)));
    }
  }

  private ClusterModel cluster(int disks, long diskBytes) {
    return new ClusterModel(
        IntStream.rangeClosed(1, 4).mapToObj(id -> broker(id, disks, diskBytes)).toList(),
        partitions);
  }

  private ClusterModel.Broker broker(int id, int disks, long diskBytes) {
    List<ClusterModel.LogDir> dirs = new ArrayList<>();
    for (int disk = 0; disk < disks; disk++) {
      Map<TopicPartition, Long> held = new HashMap<>();
      for (int i = disk; i < partitions.size(); i += disks) {
        if (partitions.get(i).isr().contains(id)) {
          held.put(partitions.get(i).id(), GB);
        }
      }
      long metadataBytes = disk == 0 ? 4_096 : 0;
      dirs.add(
          new ClusterModel.LogDir(diskBytes, diskBytes - held.size() * GB - metadataBytes, held));
    }
    return new ClusterModel.Broker(id, "", ClusterModel.State.ACTIVE, dirs);
  }

  private static HealingPlan heal(ClusterModel cluster) {
    return HealingPlan.of(
        cluster,
        new HealingConfig(true, 1, 1, 90),
        ReplicaTargets.ofInternalTopics(Map.of()),
        false);
  }

  private static HealingPlan grow(ClusterModel cluster) {
    return HealingPlan.of(cluster, new HealingConfig(false, 1, 1, 90), Map.of("t", 3), false);
  }

  @Test
  void growthStartsABoundedNumberOfMoves() {
    add(HealingPlan.MAX_RUNNING_MOVES + 10, List.of(1), List.of(), List.of());
    assertThat(grow(cluster(1, 10_000 * GB)).moves())
        .hasSize(HealingPlan.MAX_RUNNING_MOVES)
        .allMatch(move -> move.to().size() == 3);
  }

  @Test
  void growthFillsNoDiskBeyondTheLimitAndSaysSo() {
    for (int id = 1; id <= 4; id++) {
      add(9, List.of(id), List.of(), List.of());
    }
    HealingPlan plan = grow(cluster(1, 10 * GB));
    assertThat(plan.moves()).isEmpty();
    assertThat(plan.obstacles()).isNotEmpty();
  }

  @Test
  void aDeadBrokersReplicasWaitForOtherRebuildsButNotForABalance() {
    add(HealingPlan.MAX_RUNNING_MOVES, List.of(1, 4, 2), List.of(4), List.of(2));
    add(10, List.of(1, 5), List.of(), List.of());
    assertThat(heal(cluster(1, 10_000 * GB)).moves())
        .hasSize(10)
        .extracting(Plan.Move::reason)
        .containsOnly(Plan.Reason.LEAVING_BROKER);

    add(HealingPlan.MAX_RUNNING_MOVES - 3, List.of(1, 3, 5), List.of(3), List.of(5));
    assertThat(heal(cluster(1, 10_000 * GB)).moves()).hasSize(3);
  }

  @Test
  void severalDisksAreFilledInStepsThatFitIntoOneAndNeedNoOperator() {
    add(200, List.of(1, 2, 3), List.of(), List.of());
    HealingPlan balance = heal(cluster(4, 100 * GB));
    assertThat(balance.moves()).filteredOn(move -> move.to().contains(4)).hasSize(79);
    assertThat(balance.isBalancing()).isTrue();

    partitions.clear();
    add(200, List.of(1, 2, 3, 5), List.of(), List.of());
    HealingPlan rebuild = heal(cluster(4, 100 * GB));
    assertThat(rebuild.moves()).hasSize(89);
    assertThat(rebuild.obstacles()).isEmpty();
  }

  @Test
  void aCommandUsesSeveralDisksAtOnceButNotOneVolumeSeveralTimes() {
    add(200, List.of(1, 2, 3), List.of(), List.of());
    List<ClusterModel.Broker> brokers = new ArrayList<>(cluster(4, 100 * GB).brokers());
    assertThat(obstaclesToDrain(brokers)).isEmpty();

    brokers.set(3, broker(4, 4, 55 * GB));
    assertThat(obstaclesToDrain(brokers)).containsExactly(Plan.Cause.NO_SPACE);

    var volume = new ClusterModel.LogDir(100 * GB, 99 * GB, Map.of());
    brokers.set(
        3,
        new ClusterModel.Broker(4, "", ClusterModel.State.ACTIVE, Collections.nCopies(4, volume)));
    assertThat(obstaclesToDrain(brokers)).containsExactly(Plan.Cause.NO_SPACE);
  }

  private List<Plan.Cause> obstaclesToDrain(List<ClusterModel.Broker> brokers) {
    return Planner.plan(
            new ClusterModel(brokers, partitions), Goal.drain(Set.of(3)), new PlanLimits(90, false))
        .obstacles()
        .stream()
        .map(Plan.Obstacle::cause)
        .toList();
  }
}
