/** The {@code broker} and {@code log-dirs} commands. */
@NullMarked
package dev.tidemark.cli.broker;

import org.jspecify.annotations.NullMarked;
