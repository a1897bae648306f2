/** Writes that return a position and reads with a consistency level, for the HTTP API. */
@NullMarked
package dev.tidemark.api.records;

import org.jspecify.annotations.NullMarked;
