/**
 * Which data shard owns a partition, calls between shards, the types that complete calls, and the
 * rule for exceptions.
 */
@NullMarked
package dev.tidemark.shard;

import org.jspecify.annotations.NullMarked;
