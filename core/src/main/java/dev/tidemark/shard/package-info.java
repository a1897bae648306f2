/** Which data shard owns a partition, and calls between the data shards of one broker. */
@NullMarked
package dev.tidemark.shard;

import org.jspecify.annotations.NullMarked;
