/**
 * Finds the offsets of all partitions at one instant, for a backup. See
 * docs/internals/decisions/0059-a-backup-is-one-instant.md.
 */
@NullMarked
package dev.tidemark.cut;

import org.jspecify.annotations.NullMarked;
