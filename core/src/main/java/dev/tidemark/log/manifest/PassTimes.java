package dev.tidemark.log.manifest;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * When compaction first reached some offsets, which starts {@code delete.retention.ms} for the
 * tombstones below them. Forgetting a pass only delays their removal.
 *
 * @param passes by ascending offset
 */
public record PassTimes(List<Pass> passes) {
  static final PassTimes NONE = new PassTimes(List.of());
  static final int MAX_PASSES = 16;

  /** A pass that ended at {@code wallMs}. */
  public record Pass(long endOffset, long wallMs) {}

  /** The times of a log that was already compacted when this replica got it. */
  static PassTimes startingWith(CompactionState state, long nowMs) {
    return NONE.with(new Pass(state.cleanBelow(), nowMs), state.purgedBelow());
  }

  /** The offset below which tombstones were compacted at least {@code retentionMs} ago. */
  public long expiredBelow(long nowMs, long retentionMs) {
    return passes.stream()
        .filter(pass -> nowMs >= pass.wallMs && nowMs - pass.wallMs >= retentionMs)
        .mapToLong(Pass::endOffset)
        .max()
        .orElse(0);
  }

  PassTimes limitedTo(long cleanBelow) {
    return new PassTimes(
        passes.stream()
            .map(pass -> new Pass(Math.min(pass.endOffset, cleanBelow), pass.wallMs))
            .toList());
  }

  PassTimes with(Pass latest, long purgedBelow) {
    List<Pass> kept = new ArrayList<>(passes);
    if (kept.stream().allMatch(pass -> pass.endOffset < latest.endOffset)) {
      kept.add(latest);
    }
    kept.removeIf(pass -> pass.endOffset <= purgedBelow);
    if (kept.size() > MAX_PASSES) {
      kept.remove(withClosestNeighbors(kept));
    }
    return new PassTimes(List.copyOf(kept));
  }

  private static int withClosestNeighbors(List<Pass> all) {
    return IntStream.range(1, all.size() - 1)
        .boxed()
        .min(Comparator.comparingLong(i -> all.get(i + 1).wallMs - all.get(i - 1).wallMs))
        .orElseThrow();
  }
}
