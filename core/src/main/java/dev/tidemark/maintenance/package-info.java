/** Periodic and shutdown work on logs: retention, compaction and checkpoints. */
@NullMarked
package dev.tidemark.maintenance;

import org.jspecify.annotations.NullMarked;
