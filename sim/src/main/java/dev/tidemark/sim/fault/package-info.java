/** The faults that a run injects into nodes, disks and links. */
@NullMarked
package dev.tidemark.sim.fault;

import org.jspecify.annotations.NullMarked;
