package dev.tidemark.tier;

import org.jspecify.annotations.Nullable;

/**
 * The state of a tiered partition, as its leader sees it.
 *
 * @param startOffset the log start offset that clients see
 * @param endOffset where the records in the bucket end; exclusive
 * @param remoteBytes the size of the records in the bucket
 * @param lagBytes the size of the local records that are not in the bucket
 * @param overdueMs for how long an upload has been due without success; 0 if none is due
 * @param problem one sentence that names what holds up this partition's uploads, or the missing or
 *     damaged objects of its history; null if there is none
 * @param claimLoss one sentence on the history that the last claim found missing; null for none
 * @param unreadableEndOffset if the problem is a missing or damaged object, the offset that follows
 *     its records; otherwise -1
 * @param outdated whether the leader has yet to compare its history with the bucket, after a claim
 */
public record RemoteStatus(
    long startOffset,
    long endOffset,
    long remoteBytes,
    long lagBytes,
    long overdueMs,
    @Nullable String problem,
    @Nullable String claimLoss,
    long unreadableEndOffset,
    boolean outdated) {
  public boolean hasUnreadableObject() {
    return unreadableEndOffset >= 0;
  }
}
