/**
 * The data path of share groups (KIP-932): the records that members lock and acknowledge at a
 * partition's leader, their stored state, and dead-letter queues.
 */
@NullMarked
package dev.tidemark.share;

import org.jspecify.annotations.NullMarked;
