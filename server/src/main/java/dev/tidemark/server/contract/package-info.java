/** Evaluates what a topic promises, from its configs and replica state. It does no I/O. */
@NullMarked
package dev.tidemark.server.contract;

import org.jspecify.annotations.NullMarked;
