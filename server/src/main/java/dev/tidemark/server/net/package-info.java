/**
 * The Netty implementation of the network ports and the shards: listeners, connections, framing and
 * their limits.
 */
@NullMarked
package dev.tidemark.server.net;

import org.jspecify.annotations.NullMarked;
