package dev.tidemark.replica;

import dev.tidemark.log.PurgeMark;

/**
 * Warns a follower that fetches from below tombstones or markers that the leader has removed.
 *
 * @param isCounted whether elections may count on the follower's records
 */
public record PurgeNotice(PurgeMark mark, boolean isCounted) {}
