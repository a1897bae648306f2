/**
 * What leaders do for tiered storage: uploads, retention, deletion and the ownership of the bucket.
 */
@NullMarked
package dev.tidemark.tier.leader;

import org.jspecify.annotations.NullMarked;
