/** Where a node's configs come from: config providers, and the variables of Kafka's images. */
@NullMarked
package dev.tidemark.server.config;

import org.jspecify.annotations.NullMarked;
