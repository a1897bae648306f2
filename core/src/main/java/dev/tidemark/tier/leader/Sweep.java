package dev.tidemark.tier.leader;

import dev.tidemark.config.RemoteConfigs;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.tier.Bucket;
import dev.tidemark.tier.Catalog;
import dev.tidemark.tier.ClusterStore;
import dev.tidemark.tier.RemoteObject;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the objects of one partition that a committed mark has left behind, among them those that
 * no mark ever had. It waits first, so that reads and uploads that began earlier are over. A mark
 * never goes back, so even a deposed leader deletes nothing that counts.
 */
final class Sweep {
  /** Finds uploads that took effect late, and objects that have gone missing. */
  private static final int DELAYS_PER_RECHECK = 24;

  private static final int MAX_DELETIONS = 200;

  private record Result(boolean isComplete, Catalog.@Nullable Span hole) {}

  private final LeaderContext context;
  private final LogId log;
  private TierMark swept = TierMark.NONE;
  private @Nullable TierMark target;
  private long dueMs;
  private boolean isRunning;

  Sweep(LeaderContext context, LogId log) {
    this.context = context;
    this.log = log;
  }

  void step() {
    TierMark mark = context.tiers().markOf(log);
    long nowMs = context.nowMs();
    long delayMs = context.config().get(RemoteConfigs.DELETE_DELAY_MS);
    boolean hasMoved =
        mark.generation() != swept.generation() || mark.startOffset() > swept.startOffset();
    boolean isOld = mark.isActive() && (nowMs - dueMs) / DELAYS_PER_RECHECK >= delayMs;
    if (target == null && mark.version() > 1 && (hasMoved || isOld)) {
      target = mark;
      dueMs = nowMs + Math.min(delayMs, Long.MAX_VALUE / 2);
    }
    TierMark below = target;
    Ownership.Proof proof = context.ownership().proof();
    if (below != null && proof != null && !isRunning && nowMs >= dueMs) {
      context
          .tiers()
          .bucket()
          .run(
              Bucket.Lane.DELETE,
              store -> run(store, proof, below, mark),
              Reply.of(result -> onDone(below, result), failure -> isRunning = false));
      isRunning = true;
    }
  }

  private Result run(ClusterStore store, Ownership.Proof proof, TierMark below, TierMark current)
      throws IOException {
    List<RemoteObject> listed = RemoteObject.list(store, log);
    List<String> obsolete =
        listed.stream()
            .filter(object -> isObsolete(object, below))
            .limit(MAX_DELETIONS)
            .map(object -> object.keyIn(log))
            .toList();
    proof.deleteAll(store, obsolete);
    return new Result(
        obsolete.size() < MAX_DELETIONS,
        Catalog.of(current, listed).firstHoleFrom(current.startOffset()));
  }

  private static boolean isObsolete(RemoteObject object, TierMark mark) {
    return object.generation() < mark.generation()
        || (object.generation() == mark.generation() && object.endOffset() <= mark.startOffset());
  }

  private void onDone(TierMark below, Result result) {
    isRunning = false;
    if (!result.isComplete) {
      step();
      return;
    }
    Probe.TIER_SWEPT.reached();
    swept = below;
    target = null;
    TierMark mark = context.tiers().markOf(log);
    boolean isMissing =
        result.hole != null
            && mark.generation() == below.generation()
            && result.hole.endOffset() > mark.startOffset();
    context.tiers().badObjects().onListed(log, isMissing ? result.hole : null);
  }
}
