package dev.tidemark.fault;

import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;

/** The faults injected into a cluster under load. Each ends with all nodes running. */
enum Fault {
  /** Kills and restarts one process. */
  KILL {
    @Override
    void run(NodeCluster cluster, List<String> topics, Random random) throws Exception {
      NodeUnderTest node = any(cluster, random);
      node.kill();
      pause(random, 4000);
      node.start();
    }
  },
  /** Kills and restarts two processes. */
  KILL_TWO {
    @Override
    void run(NodeCluster cluster, List<String> topics, Random random) throws Exception {
      List<NodeUnderTest> two = shuffled(cluster, random).subList(0, 2);
      for (NodeUnderTest node : two) {
        node.kill();
      }
      pause(random, 2000);
      for (NodeUnderTest node : two) {
        node.start();
      }
    }
  },
  /** Shuts one process down cleanly and restarts it. */
  STOP {
    @Override
    void run(NodeCluster cluster, List<String> topics, Random random) throws Exception {
      NodeUnderTest node = any(cluster, random);
      node.stop();
      pause(random, 2000);
      node.start();
    }
  },
  /** Freezes one process, possibly for longer than its session. */
  FREEZE {
    @Override
    void run(NodeCluster cluster, List<String> topics, Random random) throws Exception {
      NodeUnderTest node = any(cluster, random);
      node.freeze();
      pause(random, 14_000);
      node.thaw();
    }
  },
  /** Freezes one process while another is killed, and thaws it after the restart. */
  FREEZE_AND_KILL {
    @Override
    void run(NodeCluster cluster, List<String> topics, Random random) throws Exception {
      List<NodeUnderTest> two = shuffled(cluster, random).subList(0, 2);
      two.get(0).freeze();
      pause(random, 2000);
      two.get(1).kill();
      pause(random, 2000);
      two.get(1).start();
      pause(random, 2000);
      two.get(0).thaw();
    }
  },
  /** Reassigns replicas, which moves the leader. */
  REASSIGN {
    @Override
    void run(NodeCluster cluster, List<String> topics, Random random) throws Exception {
      Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
      try {
        for (TopicPartition partition : FaultRun.partitionsOf(topics)) {
          List<Integer> replicas =
              new ArrayList<>(shuffled(cluster, random).stream().map(NodeUnderTest::id).toList());
          int count = random.nextBoolean() ? replicas.size() : 2;
          moves.put(
              partition, Optional.of(new NewPartitionReassignment(replicas.subList(0, count))));
        }
        cluster.admin().alterPartitionReassignments(moves).all().get();
        pause(random, 3000);
        cluster.admin().electLeaders(ElectionType.PREFERRED, moves.keySet()).all().get();
      } catch (ExecutionException e) {
        // No controller is active, or no election is needed. Only the load's results are checked.
      }
    }
  };

  abstract void run(NodeCluster cluster, List<String> topics, Random random) throws Exception;

  private static NodeUnderTest any(NodeCluster cluster, Random random) {
    return cluster.nodes().get(random.nextInt(cluster.nodes().size()));
  }

  private static List<NodeUnderTest> shuffled(NodeCluster cluster, Random random) {
    List<NodeUnderTest> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, random);
    return nodes;
  }

  /** Sleeps for a random time, which sets the duration of a fault. */
  static void pause(Random random, int maxMs) throws InterruptedException {
    Thread.sleep(random.nextInt(maxMs));
  }
}
