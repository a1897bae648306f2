/** The {@code feature} commands. */
@NullMarked
package dev.tidemark.cli.feature;

import org.jspecify.annotations.NullMarked;
