/** The {@code produce}, {@code consume} and {@code fence} commands. */
@NullMarked
package dev.tidemark.cli.records;

import org.jspecify.annotations.NullMarked;
