/** Collects a cluster's state for the operator commands, also while some brokers hang. */
@NullMarked
package dev.tidemark.cli.survey;

import org.jspecify.annotations.NullMarked;
