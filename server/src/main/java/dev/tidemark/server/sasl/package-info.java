/** Configures the SASL mechanisms of kafka-clients for listeners, other nodes and HTTP. */
@NullMarked
package dev.tidemark.server.sasl;

import org.jspecify.annotations.NullMarked;
