/** Handlers for the producer APIs. */
@NullMarked
package dev.tidemark.api.produce;

import org.jspecify.annotations.NullMarked;
