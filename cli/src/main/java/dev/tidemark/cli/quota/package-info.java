/** The {@code quota} commands. */
@NullMarked
package dev.tidemark.cli.quota;

import org.jspecify.annotations.NullMarked;
