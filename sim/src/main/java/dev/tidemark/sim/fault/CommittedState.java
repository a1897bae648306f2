package dev.tidemark.sim.fault;

import dev.tidemark.log.common.LogId;
import dev.tidemark.sim.ClusterNode;
import java.util.List;
import org.apache.kafka.metadata.PartitionRegistration;

/** The cluster's committed metadata, from which faults decide what is safe to do. */
public interface CommittedState {
  /** Whether all nodes are ready and every partition has all its replicas in sync. */
  boolean isFullyInSync();

  /** The highest committed metadata offset on any node. */
  long highestOffset();

  /** The lowest committed metadata offset among the other nodes; -1 if one of them is down. */
  long lowestOffsetExcept(ClusterNode node);

  /** The id of a partition's leader; -1 if it has none. */
  int leader(String topic, int partition);

  /** The assigned replicas of a partition, in order. */
  List<Integer> assigned(String topic, int partition);

  List<Integer> isr(String topic, int partition);

  /** Declares that a fault may get a broker fenced although its process keeps running. */
  void allowFencing(ClusterNode node);

  /** All states that a partition has had, oldest first. */
  List<PartitionRegistration> states(LogId id);
}
