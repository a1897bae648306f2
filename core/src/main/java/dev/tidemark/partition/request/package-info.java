/** Appends, reads and lookups, and their routing to the owning shard. */
@NullMarked
package dev.tidemark.partition.request;

import org.jspecify.annotations.NullMarked;
