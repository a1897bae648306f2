package dev.tidemark.link;

import org.jspecify.annotations.Nullable;

/**
 * What a mirror's leader knows of its source. The component names are part of the wire format.
 *
 * @param problem null while it copies or is about to
 * @param sourceHighWatermark the last one seen; -1 if none
 * @param lagMs see {@link dev.tidemark.freshness.ReadGates#lagMs}
 * @param leadingMs since when the leader has had its epoch
 */
public record MirrorStatus(
    String link,
    @Nullable MirrorProblem problem,
    long sourceHighWatermark,
    long lagMs,
    long leadingMs) {

  /** A lag of this long is a problem. */
  public static final long LAGGING_MS = 30_000;

  /** The lag or, until there is one, for how long the leader has not caught up. */
  public long behindMs() {
    return lagMs < 0 ? leadingMs : lagMs;
  }

  /** Whether only an operator's decision can make the mirror go on. */
  public boolean hasStopped() {
    return problem != null
        && (problem.kind() == MirrorProblem.Kind.DIVERGED
            || problem.kind() == MirrorProblem.Kind.SOURCE_GONE);
  }
}
