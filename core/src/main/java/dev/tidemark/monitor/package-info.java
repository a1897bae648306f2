/** Snapshots of replication for metrics, the dashboard and operator commands. */
@NullMarked
package dev.tidemark.monitor;

import org.jspecify.annotations.NullMarked;
