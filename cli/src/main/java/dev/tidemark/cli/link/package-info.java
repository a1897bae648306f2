/** The {@code link} commands. */
@NullMarked
package dev.tidemark.cli.link;

import org.jspecify.annotations.NullMarked;
