package dev.tidemark.tier;

import java.util.Locale;

/**
 * How one data shard finds the bucket.
 *
 * @param detail one sentence with the cause; empty if the state is {@code OK} or {@code UNUSED}
 * @param forMs for how long the state has lasted
 * @param lastClaim the value of the last {@code tidemark.remote.claim} that was handled, or empty
 * @param claimFailure why that claim has failed; empty if it has succeeded
 */
public record BucketStatus(
    State state, String detail, long forMs, String lastClaim, String claimFailure) {
  public enum State {
    /** Nothing has needed the bucket yet. */
    UNUSED,
    OK,
    /** A topic is tiered, but this broker has no {@code tidemark.remote.url}. */
    NOT_CONFIGURED,
    /** The last request failed, or one has not returned for long. */
    UNAVAILABLE,
    /** The bucket does not name this cluster as its owner, so the cluster only reads from it. */
    UNCLAIMED;

    /** As commands and metrics spell it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
