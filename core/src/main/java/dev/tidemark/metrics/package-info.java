/** Records and exposes measurements. */
@NullMarked
package dev.tidemark.metrics;

import org.jspecify.annotations.NullMarked;
