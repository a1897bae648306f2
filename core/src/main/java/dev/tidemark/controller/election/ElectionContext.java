package dev.tidemark.controller.election;

import dev.tidemark.controller.liveness.BrokerLiveness;

/** The state that elections need in addition to the metadata image. Owned by the control shard. */
public record ElectionContext(
    PartitionPolicy policy,
    PartitionIndex index,
    BrokerLiveness liveness,
    LeadershipHandovers handovers,
    MinIsrChanges minIsrChanges,
    ReplicaReports reports,
    LateReports lateReports,
    int batchPartitions) {

  public MetadataDraft draft(org.apache.kafka.image.MetadataImage image) {
    return new MetadataDraft(image, this);
  }
}
