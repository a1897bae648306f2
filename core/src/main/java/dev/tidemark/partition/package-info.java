/** A shard's replicas, and the state of each partition directory name. */
@NullMarked
package dev.tidemark.partition;

import org.jspecify.annotations.NullMarked;
