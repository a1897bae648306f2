package dev.tidemark.repair.scrub;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/** The other replicas of a partition, according to the metadata. Owned by the data shard. */
public final class ReplicaPeers {
  private final int nodeId;
  private final MetadataView view;
  private final TopicConfigs configs;

  public ReplicaPeers(int nodeId, MetadataView view, TopicConfigs configs) {
    this.nodeId = nodeId;
    this.view = view;
    this.configs = configs;
  }

  List<Integer> all(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state == null ? List.of() : others(state.replicas);
  }

  /**
   * The other ISR members if they meet min ISR without this replica, or if this replica is outside
   * the ISR, since it could then never rejoin with its damage. Otherwise none.
   */
  private List<Integer> inSyncIfSpare(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    if (state == null || !state.hasLeader()) {
      return List.of();
    }
    List<Integer> others = others(state.isr);
    int minIsr = configs.of(view.image(), id.topic()).minInsyncReplicas();
    return others.size() >= minIsr || !Replicas.contains(state.isr, nodeId) ? others : List.of();
  }

  /** Whether this broker leads the partition, and it has other replicas. */
  boolean leadsOthers(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state != null && state.leader == nodeId && state.replicas.length > 1;
  }

  /** The replicas that must be intact before this one is copied again; none if it must be kept. */
  List<Integer> sources(LogId id) {
    List<Integer> inSync = inSyncIfSpare(id);
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state != null && inSync.contains(state.leader) ? List.of(state.leader) : inSync;
  }

  private List<Integer> others(int[] brokers) {
    return Arrays.stream(brokers).filter(id -> id != nodeId).sorted().boxed().toList();
  }
}
