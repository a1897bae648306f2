/** Handlers for the consumer group APIs. */
@NullMarked
package dev.tidemark.api.group;

import org.jspecify.annotations.NullMarked;
