package dev.tidemark.tier;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.TierMark;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The missing and damaged objects that one data shard has met, by partition. */
public final class BadObjects {
  private static final Logger LOG = LoggerFactory.getLogger(BadObjects.class);

  /** {@code endOffset} follows the records that are affected. */
  private record Problem(String message, long endOffset, boolean isHole) {}

  private final Map<LogId, Problem> found = new HashMap<>();

  BadObjects() {}

  /** Reports a hole in a catalog, and returns the message. */
  public String onMissing(LogId log, Catalog.Span hole) {
    String message =
        "No object in %s of the bucket has the offsets %d to %d of %s."
            .formatted(RemoteObject.prefixOf(log), hole.startOffset(), hole.endOffset() - 1, log);
    add(log, new Problem(message, hole.endOffset(), true));
    return message;
  }

  /** A listing has found this hole, or none. */
  public void onListed(LogId log, Catalog.@Nullable Span hole) {
    if (hole == null) {
      found.computeIfPresent(log, (id, problem) -> problem.isHole ? null : problem);
    } else {
      String _ = onMissing(log, hole);
    }
  }

  void add(LogId log, String message, long endOffset) {
    add(log, new Problem(message, endOffset, false));
  }

  private void add(LogId log, Problem problem) {
    if (!problem.equals(found.put(log, problem))) {
      LOG.error(
          "{} Reads there fail until it is restored, or the records below offset {} are deleted.",
          problem.message,
          problem.endOffset);
    }
  }

  /** Records were read up to {@code endOffset}, from the object that ends at {@code objectEnd}. */
  void onRead(LogId log, long endOffset, long objectEnd) {
    Problem problem = found.get(log);
    if (problem != null && problem.endOffset == objectEnd && endOffset == objectEnd) {
      found.remove(log);
    }
  }

  /** Null if none is known in the mark's history. */
  public @Nullable String of(LogId log, TierMark mark) {
    Problem problem = found.get(log);
    if (problem != null && (mark.isEmpty() || problem.endOffset <= mark.startOffset())) {
      found.remove(log);
      return null;
    }
    return problem == null ? null : problem.message;
  }

  /** The offset that follows the records of the object that {@link #of} names; -1 for none. */
  public long endOffsetOf(LogId log, TierMark mark) {
    return of(log, mark) == null ? -1 : requireNonNull(found.get(log)).endOffset;
  }

  public void forget(LogId log) {
    found.remove(log);
  }
}
