/** The entry point of {@code bin/tidemark}. Each command family has a package of its own. */
@NullMarked
package dev.tidemark.cli;

import org.jspecify.annotations.NullMarked;
