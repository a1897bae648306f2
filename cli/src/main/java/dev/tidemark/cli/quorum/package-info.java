/** The {@code quorum} commands. */
@NullMarked
package dev.tidemark.cli.quorum;

import org.jspecify.annotations.NullMarked;
