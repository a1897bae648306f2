/** Mirrors: partitions that copy their records from another cluster. See docs/run/links.md. */
@NullMarked
package dev.tidemark.link;

import org.jspecify.annotations.NullMarked;
