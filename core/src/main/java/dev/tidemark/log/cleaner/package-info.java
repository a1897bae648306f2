/** The background steps of a compaction pass. */
@NullMarked
package dev.tidemark.log.cleaner;

import org.jspecify.annotations.NullMarked;
