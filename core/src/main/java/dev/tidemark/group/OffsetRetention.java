package dev.tidemark.group;

import dev.tidemark.env.Shard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How long unused offsets and share groups stay if {@code offsets.retention.minutes} is not set:
 * for ever, until the groups near their share of the heap. The retention is then lowered in steps,
 * so that the oldest go first, and only until there is room. It is never shorter than Kafka's.
 * Owned by the data shard.
 */
final class OffsetRetention {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetRetention.class);
  private static final long UNLIMITED = Long.MAX_VALUE;
  private static final long LONGEST_MS = TimeUnit.DAYS.toMillis(3_650);
  private static final long SHORTEST_MS = TimeUnit.DAYS.toMillis(7);

  /** Keeps a client that leaks groups from causing a search with each one. */
  private static final long PAUSE_MS = 60_000;

  private final Shard shard;
  private final BooleanSupplier isShortOfHeap;
  private volatile long retentionMs = UNLIMITED; // a Detour may read it
  private boolean isLowering;

  OffsetRetention(Shard shard, BooleanSupplier isShortOfHeap) {
    this.shard = shard;
    this.isShortOfHeap = isShortOfHeap;
  }

  long retentionMs() {
    return retentionMs;
  }

  /** Call when a new group arrives. {@code expire} applies the retention to all groups. */
  void makeRoom(Supplier<CompletableFuture<?>> expire) {
    if (!isLowering && isShortOfHeap.getAsBoolean()) {
      isLowering = true;
      apply(LONGEST_MS, expire);
    }
  }

  private void apply(long nextMs, Supplier<CompletableFuture<?>> expire) {
    retentionMs = nextMs;
    Detour.whenComplete(
        shard,
        expire.get(),
        (_, _) -> {
          retentionMs = UNLIMITED;
          if (isShortOfHeap.getAsBoolean() && nextMs > SHORTEST_MS) {
            shard.execute(() -> apply(Math.max(SHORTEST_MS, nextMs / 4 * 3), expire));
          } else {
            LOG.warn(
                "Groups have nearly filled their share of the heap, so any offsets and share groups that were unused for over {} days have expired. Delete unused groups, or raise -Xmx in TIDEMARK_HEAP_OPTS.",
                TimeUnit.MILLISECONDS.toDays(nextMs));
            shard.timers().schedule(PAUSE_MS, () -> isLowering = false);
          }
        });
  }
}
