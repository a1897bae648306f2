/** Finding damaged batches in a segment. */
@NullMarked
package dev.tidemark.log.check;

import org.jspecify.annotations.NullMarked;
