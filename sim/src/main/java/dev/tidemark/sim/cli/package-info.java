/** The {@code sim} and {@code scenario} commands. */
@NullMarked
package dev.tidemark.sim.cli;

import org.jspecify.annotations.NullMarked;
