/** The {@code config} commands. */
@NullMarked
package dev.tidemark.cli.config;

import org.jspecify.annotations.NullMarked;
