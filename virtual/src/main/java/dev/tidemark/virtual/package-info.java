/** The virtual environment: clock, timers, shards, disk and network, reproducible from a seed. */
@NullMarked
package dev.tidemark.virtual;

import org.jspecify.annotations.NullMarked;
