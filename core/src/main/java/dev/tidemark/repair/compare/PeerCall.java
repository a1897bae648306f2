package dev.tidemark.repair.compare;

import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import dev.tidemark.replica.MatchedRange;

/** A leader's request to one follower's replica. It is valid only in {@code leaderEpoch}. */
record PeerCall(LogId id, int leaderEpoch, Operation operation) {
  sealed interface Operation {}

  /** Requests a digest. */
  record Digest(DigestQuery query) implements Operation {}

  /** Reports that the logs match. */
  record Confirm(MatchedRange range) implements Operation {}

  /**
   * Reports that the log differs from {@code offset} on, and whether the replica must leave the ISR
   * and ELR.
   */
  record Differs(long offset, boolean withdraws) implements Operation {}

  /**
   * Makes a replica that is outside the ISR and ELR truncate to {@code offset}, where it differs
   * from a majority.
   */
  record Discard(long offset, int generation) implements Operation {}

  /**
   * Reports that all replicas match below the offset. Sent only to a follower that has reported a
   * copy, since release 0.2.0 rejects it.
   */
  record ConfirmCopy(long endOffset) implements Operation {}

  /**
   * The follower's response.
   *
   * @param digest only a status, unless a digest was requested
   * @param verifiedOffset -1 if the replica did not respond
   * @param differs whether an earlier comparison found a difference that is still in the log
   * @param copied the part of the log that is an unconfirmed copy; none from release 0.2.0
   */
  record Result(
      RangeDigest digest, long verifiedOffset, int generation, boolean differs, Copied copied) {
    static Result none(RangeDigest.Status status) {
      return new Result(RangeDigest.of(status), -1, -1, false, Copied.NONE);
    }

    Result withCopied(Copied part) {
      return new Result(digest, verifiedOffset, generation, differs, part);
    }

    boolean hasArrived() {
      return verifiedOffset >= 0;
    }
  }
}
