/** The cluster metadata log: its leader election, replication, storage and snapshots. */
@NullMarked
package dev.tidemark.quorum;

import org.jspecify.annotations.NullMarked;
