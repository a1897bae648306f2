package dev.tidemark.testkit.engine;

import org.apache.kafka.common.Uuid;

/** A partition as followers name it in their fetches. */
record PartitionId(Uuid topicId, int partition) {}
