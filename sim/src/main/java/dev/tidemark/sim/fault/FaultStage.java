package dev.tidemark.sim.fault;

import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** What faults need to happen: a cluster, chance, and time. */
final class FaultStage {
  private static final long NS_PER_MS = 1_000_000;
  private static final int LOOK_MS = 50;

  final SimulatedCluster cluster;
  final SeededRandomness randomness;

  /** The one that clients use. */
  final String topic;

  final int partitions;

  FaultStage(SimulatedCluster cluster, SeededRandomness randomness, String topic, int partitions) {
    this.cluster = cluster;
    this.randomness = randomness;
    this.topic = topic;
    this.partitions = partitions;
  }

  void after(long delayMs, String what, Runnable work) {
    Scheduler.Event unused = cluster.scheduler.after(delayMs * NS_PER_MS, "faults", what, work);
  }

  /** Looks now and then until a condition holds, or so much time has passed. */
  void when(BooleanSupplier condition, int limitMs, Runnable then) {
    if (limitMs <= 0 || condition.getAsBoolean()) {
      then.run();
    } else {
      after(LOOK_MS, "look", () -> when(condition, limitMs - LOOK_MS, then));
    }
  }

  /** A request of earlier reaches a node; nobody waits for its answer. */
  void sendAgain(ReceivedRequest old, ClusterNode to, int port) {
    var unused =
        cluster.send(
            to.id(), port, old.header().apiKey(), old.header().apiVersion(), old.body().data());
  }

  /** The node that leads a partition; null if none does. */
  @Nullable ClusterNode leader(Committed committed, int partition) {
    int id = committed.leader(topic, partition);
    return id < 0 ? null : cluster.node(id);
  }

  /** The node that leads a drawn partition, or {@code otherwise}. */
  ClusterNode anyLeader(Committed committed, ClusterNode otherwise) {
    ClusterNode leader = leader(committed, randomness.nextInt(partitions));
    return leader == null ? otherwise : leader;
  }

  <T> T pick(List<T> choices) {
    return choices.get(randomness.nextInt(choices.size()));
  }

  /** The bits of a byte that damage flips: often a single one, which leaves a plausible value. */
  int drawBitMask() {
    return randomness.chance(70) ? 1 << randomness.nextInt(Byte.SIZE) : 1 + randomness.nextInt(255);
  }

  List<ClusterNode> shuffled() {
    List<ClusterNode> nodes = new ArrayList<>(cluster.all());
    for (int i = nodes.size() - 1; i > 0; i--) {
      Collections.swap(nodes, i, randomness.nextInt(i + 1));
    }
    return nodes;
  }
}
