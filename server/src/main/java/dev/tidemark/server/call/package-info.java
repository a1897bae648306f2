/** Blocking requests to other nodes, for threads that are not shards. */
@NullMarked
package dev.tidemark.server.call;

import org.jspecify.annotations.NullMarked;
