/** Collects a cluster's state for the operator commands, even while some brokers hang. */
@NullMarked
package dev.tidemark.server.survey;

import org.jspecify.annotations.NullMarked;
