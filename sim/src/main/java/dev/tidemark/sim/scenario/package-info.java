/** The scenario language: short executable scripts of failovers in a replicated log. */
@NullMarked
package dev.tidemark.sim.scenario;

import org.jspecify.annotations.NullMarked;
