/** Starts, observes and stops clusters of real processes on the loopback address. Needs Linux. */
@NullMarked
package dev.tidemark.bench.rig;

import org.jspecify.annotations.NullMarked;
