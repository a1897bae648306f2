package dev.tidemark.sim.fault;

import dev.tidemark.log.LogId;
import dev.tidemark.sim.ClusterNode;
import java.util.List;
import org.apache.kafka.metadata.PartitionRegistration;

/** How safe what the cluster has promised to keep is at the moment. */
public interface Committed {
  /** Whether all nodes run and each partition has all its replicas in sync. */
  boolean isWhole();

  /** Up to where any node has known the metadata log to be committed. */
  long newest();

  /** Up to where all other nodes know the metadata log to be committed; -1 if one is away. */
  long everywhereBut(ClusterNode node);

  /** The id of the node that leads a partition; -1 if none does. */
  int leader(String topic, int partition);

  /** All states that a partition has had, the oldest first. */
  List<PartitionRegistration> states(LogId id);
}
