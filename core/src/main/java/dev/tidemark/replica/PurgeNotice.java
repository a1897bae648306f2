package dev.tidemark.replica;

import dev.tidemark.log.manifest.PurgeMark;

/**
 * Warns a follower that the leader has removed tombstones or transaction markers at or above the
 * follower's fetch offset.
 *
 * @param isCounted whether an election may rely on the follower's records, because it may be in the
 *     ISR or in the electorate of quorum commit
 */
public record PurgeNotice(PurgeMark mark, boolean isCounted) {}
