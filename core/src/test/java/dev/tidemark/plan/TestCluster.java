package dev.tidemark.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** A cluster that plans can be applied to. */
final class TestCluster {
  static final long MB = 1 << 20;
  static final PlanLimits LIMITS = new PlanLimits(90, false);

  final Map<Integer, String> racks = new TreeMap<>();
  final Map<Integer, ClusterModel.State> states = new HashMap<>();
  final Map<Integer, Long> capacities = new HashMap<>();
  final Map<TopicPartition, ClusterModel.Partition> partitions = new LinkedHashMap<>();
  final Map<TopicPartition, Long> sizes = new HashMap<>();
  private final Map<String, Integer> counts = new HashMap<>();

  /** One letter for each broker's rack. Ids start at 1. */
  TestCluster(String racks) {
    racks.chars().forEach(rack -> this.racks.put(this.racks.size() + 1, Character.toString(rack)));
  }

  TopicPartition add(String topic, long bytes, List<Integer> replicas) {
    TopicPartition id = new TopicPartition(topic, counts.merge(topic, 1, Integer::sum) - 1);
    sizes.put(id, bytes);
    settle(id, replicas);
    return id;
  }

  private void settle(TopicPartition id, List<Integer> replicas) {
    List<Integer> isr =
        replicas.stream().filter(one -> state(one) != ClusterModel.State.DOWN).toList();
    partitions.put(
        id,
        new ClusterModel.Partition(
            id, replicas, List.of(), List.of(), isr, isr.isEmpty() ? -1 : isr.get(0)));
  }

  ClusterModel.State state(int id) {
    return states.getOrDefault(id, ClusterModel.State.ACTIVE);
  }

  /** As the controller does. */
  void start(TopicPartition id, List<Integer> target) {
    ClusterModel.Partition old = partitions.get(id);
    List<Integer> removing =
        old.replicas().stream()
            .filter(one -> old.isOriginal(one) && !target.contains(one))
            .toList();
    partitions.put(
        id,
        new ClusterModel.Partition(
            id,
            Stream.concat(target.stream(), removing.stream()).toList(),
            target.stream().filter(one -> !old.isOriginal(one)).toList(),
            removing,
            old.isr(),
            old.leader()));
  }

  void start(Plan plan) {
    plan.moves().forEach(move -> start(move.partition(), move.to()));
  }

  void finish() {
    List.copyOf(partitions.values()).forEach(one -> settle(one.id(), one.target()));
  }

  /** With all new replicas complete, and no old one deleted. */
  long peakBytes(int broker) {
    return partitions.values().stream()
        .filter(one -> one.replicas().contains(broker))
        .mapToLong(one -> sizes.get(one.id()))
        .sum();
  }

  long racksOf(List<Integer> replicas) {
    return replicas.stream().map(racks::get).distinct().count();
  }

  ClusterModel model() {
    List<ClusterModel.Broker> brokers = new ArrayList<>();
    racks.forEach((id, rack) -> {
      Map<TopicPartition, Long> held = new HashMap<>();
      partitions.values().stream()
          .filter(one -> one.isOriginal(id))
          .forEach(one -> held.put(one.id(), sizes.get(one.id())));
      long total = capacities.getOrDefault(id, 1L << 50);
      var dir =
          new ClusterModel.LogDir(
              total, Math.max(0, total - held.values().stream().mapToLong(one -> one).sum()), held);
      brokers.add(
          new ClusterModel.Broker(
              id,
              rack,
              state(id),
              state(id) == ClusterModel.State.DOWN ? List.of() : List.of(dir)));
    });
    return new ClusterModel(brokers, new ArrayList<>(partitions.values()));
  }

  Plan plan(Goal goal) {
    return Planner.plan(model(), goal, LIMITS);
  }

  Plan apply(Goal goal) {
    Plan plan = plan(goal);
    start(plan);
    finish();
    return plan;
  }

  static List<Integer> some(Random random, int count, int brokers) {
    return random.ints(1, brokers + 1).distinct().limit(count).boxed().toList();
  }
}
