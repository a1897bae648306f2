/**
 * The replicas of one data shard: opens, fails, moves and deletes them as the metadata requires.
 */
@NullMarked
package dev.tidemark.partition;

import org.jspecify.annotations.NullMarked;
