package dev.tidemark.sim;

import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.load.RequiredReads;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.TopicImage;

/**
 * What clients must be able to do while no fault starts or ends. Success is required wherever a
 * partition has min ISR and a leader that the lasting fault, if any, does not affect.
 */
final class RequiredService {
  /** A count of successes that must grow if all the partitions that it needs are usable. */
  private record Operation(
      String description, IntSupplier successes, Supplier<List<TopicPartition>> needs) {}

  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final RequiredReads reads;
  private final List<String> readTopics = new ArrayList<>();
  private final List<Operation> operations = new ArrayList<>();

  RequiredService(SimulatedCluster cluster, ClusterChecks checks, RunParameters parameters) {
    this.cluster = cluster;
    this.checks = checks;
    this.reads = new RequiredReads(cluster, parameters.roundTripsMs());
  }

  /** Requires each in-sync replica of the topic to serve each kind of read. */
  void requireReads(String topic) {
    readTopics.add(topic);
  }

  /**
   * Requires that an operation of a running client succeeds, unless one of the partitions that it
   * needs at the time is unusable. Call once for each way in which it can succeed.
   */
  void require(String description, IntSupplier successes, Supplier<List<TopicPartition>> needs) {
    operations.add(new Operation(description, successes, needs));
  }

  /**
   * Returns a supplier of what has not succeeded since this call. Poll it, since it sends the
   * reads.
   */
  Supplier<List<String>> start(List<Integer> suspects) {
    reads.reset();
    Map<Operation, Integer> before = new LinkedHashMap<>();
    operations.forEach(one -> before.put(one, one.successes.getAsInt()));
    return () -> {
      List<String> missing = new ArrayList<>();
      before.forEach((one, count) -> {
        if (one.successes.getAsInt() == count
            && !missing.contains(one.description)
            && one.needs.get().stream().allMatch(needed -> isUsable(needed, suspects))) {
          missing.add(one.description);
        }
      });
      readTopics.forEach(topic -> missing.addAll(pollReads(topic, suspects)));
      return missing;
    };
  }

  private List<String> pollReads(String topic, List<Integer> suspects) {
    long boundMs =
        Long.parseLong(
            checks
                .image()
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic))
                .getOrDefault(ReadConfig.MAX_STALENESS_MS, "-1"));
    List<String> unserved = new ArrayList<>();
    for (TopicPartition partition : partitionsOf(topic)) {
      if (isUsable(partition, suspects)) {
        int leader = checks.leader(topic, partition.partition());
        for (int nodeId : checks.isr(topic, partition.partition())) {
          if (!suspects.contains(nodeId)) {
            unserved.addAll(reads.poll(partition, nodeId, nodeId == leader, boundMs));
          }
        }
      }
    }
    return unserved;
  }

  private List<TopicPartition> partitionsOf(String topic) {
    TopicImage found = checks.image().topics().getTopic(topic);
    return IntStream.range(0, found == null ? 0 : found.partitions().size())
        .mapToObj(index -> new TopicPartition(topic, index))
        .toList();
  }

  /** {@code Availability} decides whether the fault is a reason to lack a leader or min ISR. */
  private boolean isUsable(TopicPartition partition, List<Integer> suspects) {
    if (suspects.isEmpty()) {
      return true;
    }
    int leader = checks.leader(partition.topic(), partition.partition());
    NodeInsight node =
        leader < 0 || suspects.contains(leader) ? null : cluster.node(leader).insight();
    return node != null
        && node.replica(partition.topic(), partition.partition()) instanceof PartitionLeader role
        && !role.isUnderMinIsr();
  }
}
