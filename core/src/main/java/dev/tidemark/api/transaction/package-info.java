/** Handlers for the transaction APIs. */
@NullMarked
package dev.tidemark.api.transaction;

import org.jspecify.annotations.NullMarked;
