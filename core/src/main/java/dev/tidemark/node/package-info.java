/** Wiring, startup and shutdown of a node. Nothing else in the core uses this package. */
@NullMarked
package dev.tidemark.node;

import org.jspecify.annotations.NullMarked;
