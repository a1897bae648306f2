/** A test cluster with one partition, whose replication can be held and released frame by frame. */
@NullMarked
package dev.tidemark.sim.stage;

import org.jspecify.annotations.NullMarked;
