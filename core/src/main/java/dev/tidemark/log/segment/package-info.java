/** Segments, their indexes, and searches in them. */
@NullMarked
package dev.tidemark.log.segment;

import org.jspecify.annotations.NullMarked;
