/** The {@code lost-tail} commands. */
@NullMarked
package dev.tidemark.cli.losttail;

import org.jspecify.annotations.NullMarked;
