package dev.tidemark.sim.fault;

import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** The cluster, randomness and scheduling that the faults of a lane use. */
final class FaultContext {
  private static final long NS_PER_MS = 1_000_000;
  private static final int POLL_INTERVAL_MS = 50;

  final SimulatedCluster cluster;
  final SeededRandomness randomness;

  /** The main topic. */
  final String topic;

  final int partitions;

  /** The partition directories whose topic id a fault has damaged, as host and path. */
  final Set<String> damagedTopicIds = new HashSet<>();

  private String controllerHost = "";

  FaultContext(
      SimulatedCluster cluster, SeededRandomness randomness, String topic, int partitions) {
    this.cluster = cluster;
    this.randomness = randomness;
    this.topic = topic;
    this.partitions = partitions;
  }

  void after(long delayMs, String description, Runnable work) {
    Scheduler.Event _ = cluster.scheduler.after(delayMs * NS_PER_MS, "faults", description, work);
  }

  /** Polls until a condition holds or {@code limitMs} has passed, and then runs {@code then}. */
  void when(BooleanSupplier condition, int limitMs, Runnable then) {
    if (limitMs <= 0 || condition.getAsBoolean()) {
      then.run();
    } else {
      after(POLL_INTERVAL_MS, "look", () -> when(condition, limitMs - POLL_INTERVAL_MS, then));
    }
  }

  /** Replays an earlier request to a node, and ignores the response. */
  void replay(ReceivedRequest old, ClusterNode to, int port) {
    var _ =
        cluster.send(
            to.id(), port, old.header().apiKey(), old.header().apiVersion(), old.body().data());
  }

  /** The leader of a partition; null if it has none. */
  @Nullable ClusterNode leader(CommittedState committed, int partition) {
    int id = committed.leader(topic, partition);
    return id < 0 ? null : cluster.node(id);
  }

  /** The leader of a random partition, or {@code fallback}. */
  ClusterNode anyLeader(CommittedState committed, ClusterNode fallback) {
    ClusterNode leader = leader(committed, randomness.nextInt(partitions));
    return leader == null ? fallback : leader;
  }

  /** Starts following the heartbeats, for {@link #isController}. */
  void watchController() {
    cluster.tap(frame -> {
      if (frame.isRequest(ApiKeys.BROKER_HEARTBEAT)) {
        controllerHost = frame.to();
      }
    });
  }

  /** Whether the last heartbeat went to this node, which makes it the likely active controller. */
  boolean isController(ClusterNode node) {
    return node.host().equals(controllerHost);
  }

  <T> T pick(List<T> choices) {
    return choices.get(randomness.nextInt(choices.size()));
  }

  /**
   * Draws a mask of the bits to flip in a byte. It is usually a single bit, so that the damaged
   * value stays plausible.
   */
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
