package dev.tidemark.cut;

import java.util.Collection;
import java.util.List;

/**
 * The result of a step.
 *
 * @param durationMs how long commits were held at most; if busy, how long to wait
 */
public record CutResult(Status status, int durationMs, List<CutRange> partitions) {
  static final CutResult OK = of(Status.OK);

  /** The ordinals are sent, so a new status goes last. */
  public enum Status {
    OK,
    /** A broker's last hold is too recent. */
    BUSY,
    /** The broker did not respond, or its hold had ended before the release. */
    FAILED,
    /** The broker's release or the cluster's feature level has no cuts. */
    UNSUPPORTED,
    /** The caller lacks Alter on the cluster. */
    DENIED
  }

  static CutResult of(Status status) {
    return new CutResult(status, 0, List.of());
  }

  static CutResult busy(long waitMs) {
    return new CutResult(Status.BUSY, (int) waitMs, List.of());
  }

  /** Joins the partitions of several results. A failed one has none. */
  static CutResult join(Collection<CutResult> results) {
    return new CutResult(
        Status.OK,
        results.stream().filter(CutResult::isOk).mapToInt(CutResult::durationMs).max().orElse(0),
        results.stream().flatMap(one -> one.partitions.stream()).toList());
  }

  public boolean isOk() {
    return status == Status.OK;
  }
}
