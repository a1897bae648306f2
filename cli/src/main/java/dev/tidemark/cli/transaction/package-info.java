/** The {@code transaction} commands. */
@NullMarked
package dev.tidemark.cli.transaction;

import org.jspecify.annotations.NullMarked;
