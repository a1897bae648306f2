/**
 * Reads with a consistency level, write tokens and fencing tokens, built on the public API of
 * kafka-clients.
 */
@NullMarked
package dev.tidemark.client;

import org.jspecify.annotations.NullMarked;
