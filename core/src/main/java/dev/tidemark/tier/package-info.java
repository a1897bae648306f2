/** Tiered storage: the objects in the bucket, and how replicas read a partition's history. */
@NullMarked
package dev.tidemark.tier;

import org.jspecify.annotations.NullMarked;
