package dev.tidemark.controller;

/** The state that elections need in addition to the metadata image. Owned by the control shard. */
record ElectionContext(
    PartitionPolicy policy,
    PartitionIndex index,
    BrokerLiveness liveness,
    LeadershipHandovers handovers,
    MinIsrChanges minIsrChanges,
    ReplicaReports reports,
    LateReports lateReports,
    int batchPartitions) {

  MetadataDraft draft(org.apache.kafka.image.MetadataImage image) {
    return new MetadataDraft(image, this);
  }
}
