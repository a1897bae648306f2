/** {@code produce}, {@code consume} and {@code fence}. */
@NullMarked
package dev.tidemark.cli.records;

import org.jspecify.annotations.NullMarked;
