/** Writes that return a position and reads with a consistency level, for callers in the broker. */
@NullMarked
package dev.tidemark.records;

import org.jspecify.annotations.NullMarked;
