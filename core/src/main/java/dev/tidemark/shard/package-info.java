/** Which data shard owns a partition, calls between shards, and the types that complete calls. */
@NullMarked
package dev.tidemark.shard;

import org.jspecify.annotations.NullMarked;
