/** Replicas' rates, latencies and events. */
@NullMarked
package dev.tidemark.replica.stats;

import org.jspecify.annotations.NullMarked;
