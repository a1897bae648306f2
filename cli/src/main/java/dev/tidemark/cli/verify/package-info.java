/** Compares the checksums of a partition's replicas, for {@code tidemark verify}. */
@NullMarked
package dev.tidemark.cli.verify;

import org.jspecify.annotations.NullMarked;
