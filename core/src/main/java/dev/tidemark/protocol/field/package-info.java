/** Tidemark's private fields and names in Kafka's messages. See docs/internals/protocol.md. */
@NullMarked
package dev.tidemark.protocol.field;

import org.jspecify.annotations.NullMarked;
