/** Finds damaged batches in replicas, repairs them, and reports checksums to other nodes. */
@NullMarked
package dev.tidemark.repair.scrub;

import org.jspecify.annotations.NullMarked;
