package dev.tidemark.replica;

import dev.tidemark.log.manifest.CompactionState;

/**
 * Tells a follower what to compact, and what the batches of a Fetch response may lack.
 *
 * @param isMarkLost whether the leader lacks the records of the mark in the follower's request
 */
public record CompactionNotice(CompactionState leader, boolean isMarkLost) {}
