/** Dispatches the requests of a connection and sends their responses in order. */
@NullMarked
package dev.tidemark.network;

import org.jspecify.annotations.NullMarked;
