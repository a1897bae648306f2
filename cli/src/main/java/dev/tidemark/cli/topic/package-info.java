/** The {@code topic} commands. */
@NullMarked
package dev.tidemark.cli.topic;

import org.jspecify.annotations.NullMarked;
