/** Lookups of brokers and topics, and replica placement, for several command families. */
@NullMarked
package dev.tidemark.cli.cluster;

import org.jspecify.annotations.NullMarked;
