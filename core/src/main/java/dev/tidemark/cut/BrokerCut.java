package dev.tidemark.cut;

import dev.tidemark.env.Clock;
import dev.tidemark.shard.ShardCalls;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One broker's part in a cut. It limits what any series of cuts can cost: commits are held for at
 * most a fortieth of the time, and removals wait for at most half of it. Owned by shard 0.
 */
public final class BrokerCut {
  private static final long TIME_PER_HOLD = 40;
  private static final long TIME_PER_PAUSE = 2;

  private final ShardCalls<ShardCut> shards;
  private final Clock clock;
  private @Nullable Long cutId;
  private long heldSinceMs;
  private long heldMs;
  private long nextHoldMs = Long.MIN_VALUE;

  public BrokerCut(ShardCalls<ShardCut> shards, Clock clock) {
    this.shards = shards;
    this.clock = clock;
  }

  /** Runs a step between brokers. */
  void run(CutRequest request, Consumer<CutResult> done, Consumer<RuntimeException> onFailure) {
    shards.<CutResult>gather(
        start(request), results -> done.accept(join(request, results)), onFailure);
  }

  private ShardCalls.Call<ShardCut, CutResult> start(CutRequest request) {
    long nowMs = clock.monotonicMs();
    boolean isCurrent = Objects.equals(cutId, request.cutId());
    return switch (request.step()) {
      case PROBE, HOLD -> {
        if (nowMs < nextHoldMs) {
          CutResult busy = CutResult.busy(nextHoldMs - nowMs);
          yield (shard, done) -> done.accept(busy);
        }
        if (request.step() == CutRequest.Step.PROBE) {
          yield always(ShardCut::probe);
        }
        cutId = request.cutId();
        heldSinceMs = nowMs;
        heldMs = ShardCut.MAX_HOLD_MS;
        scheduleNextHold(ShardCut.MAX_PAUSE_MS);
        yield always(ShardCut::hold);
      }
      case RELEASE ->
          isCurrent
              ? ShardCut::release
              : (shard, done) -> done.accept(CutResult.of(CutResult.Status.FAILED));
      default -> {
        if (isCurrent) {
          cutId = null;
          scheduleNextHold(Math.min(ShardCut.MAX_PAUSE_MS, nowMs - heldSinceMs));
        }
        yield (shard, done) -> {
          CutResult horizons = shard.horizons(request.partitions());
          if (isCurrent) {
            shard.resume();
          }
          done.accept(horizons);
        };
      }
    };
  }

  private static ShardCalls.Call<ShardCut, CutResult> always(Consumer<ShardCut> step) {
    return (shard, done) -> {
      step.accept(shard);
      done.accept(CutResult.OK);
    };
  }

  private void scheduleNextHold(long pausedMs) {
    nextHoldMs = heldSinceMs + Math.max(TIME_PER_HOLD * heldMs, TIME_PER_PAUSE * pausedMs);
  }

  private CutResult join(CutRequest request, List<CutResult> results) {
    CutResult joined =
        results.stream()
            .filter(one -> !one.isOk())
            .findFirst()
            .orElseGet(() -> CutResult.join(results));
    if (request.step() == CutRequest.Step.RELEASE
        && joined.isOk()
        && Objects.equals(cutId, request.cutId())) {
      heldMs = Math.min(ShardCut.MAX_HOLD_MS, joined.durationMs());
    }
    return joined;
  }
}
