package dev.tidemark.partition.request;

import dev.tidemark.freshness.ReadGates;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.PartitionLeader;
import java.util.Optional;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Selects a replica in the consumer's rack: the leader if it is in that rack, otherwise the in-sync
 * follower there with the highest log end offset. Without one, the leader serves.
 */
public final class RackAwareSelector implements ReplicaSelector {
  private final MetadataView view;
  private final int nodeId;
  private final ReadGates gates;

  public RackAwareSelector(MetadataView view, int nodeId, ReadGates gates) {
    this.gates = gates;
    this.view = view;
    this.nodeId = nodeId;
  }

  @Override
  public int choose(PartitionLeader leader, long offset, String rack) {
    if (leader.isSingleReplica() || isInRack(nodeId, rack)) {
      return HERE;
    }
    int best = HERE;
    for (int replica : leader.readReplicas(offset)) {
      boolean better =
          best == HERE || leader.followerEndOffset(replica) > leader.followerEndOffset(best);
      if (better && isInRack(replica, rack) && gates.canServeConsumers(leader, replica)) {
        best = replica;
      }
    }
    return best;
  }

  private boolean isInRack(int brokerId, String rack) {
    BrokerRegistration broker = view.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced() && broker.rack().equals(Optional.of(rack));
  }
}
