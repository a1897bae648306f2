/** TLS for listeners and for calls between nodes, with Netty's handler and Kafka's configs. */
@NullMarked
package dev.tidemark.server.tls;

import org.jspecify.annotations.NullMarked;
