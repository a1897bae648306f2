package dev.tidemark.testkit.engine;

import org.apache.kafka.common.Uuid;

/** A partition by topic id, as in a follower's Fetch. */
record PartitionId(Uuid topicId, int partition) {}
