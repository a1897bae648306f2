/** The network ports and the shards, on Netty: listeners, connections, framing and their limits. */
@NullMarked
package dev.tidemark.server.net;

import org.jspecify.annotations.NullMarked;
