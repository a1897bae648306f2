/** The {@code backup} and {@code restore} commands. */
@NullMarked
package dev.tidemark.cli.backup;

import org.jspecify.annotations.NullMarked;
