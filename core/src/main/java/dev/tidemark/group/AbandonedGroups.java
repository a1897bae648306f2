package dev.tidemark.group;

import dev.tidemark.env.Shard;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the groups that were unused for longest, when groups near their share of the heap, and
 * only until there is room. A group goes whole, since one that still runs would skip the records of
 * a quiet partition without its offset. Owned by the data shard.
 */
final class AbandonedGroups {
  private static final Logger LOG = LoggerFactory.getLogger(AbandonedGroups.class);

  /** Kafka's default retention of offsets. */
  private static final Duration MIN_AGE = Duration.ofDays(7);

  private static final int STEPS = 32;

  /** Keeps a client that leaks groups from causing a search with each one. */
  private static final long PAUSE_MS = 60_000;

  private final Shard shard;
  private final GroupHeapUsage usage;
  private final GroupAges ages;
  private final Function<List<String>, CompletableFuture<DeletableGroupResultCollection>> delete;
  private boolean isBusy;

  /** {@code delete} must refuse a group with members. */
  AbandonedGroups(
      Shard shard,
      GroupHeapUsage usage,
      GroupAges ages,
      Function<List<String>, CompletableFuture<DeletableGroupResultCollection>> delete) {
    this.shard = shard;
    this.usage = usage;
    this.ages = ages;
    this.delete = delete;
  }

  /** Call when a new group arrives. */
  void makeRoom() {
    if (!isBusy && usage.isShort()) {
      List<String> unused = ages.unusedFor(MIN_AGE.toMillis());
      isBusy = true;
      deleteFrom(unused, 0, 0);
    }
  }

  private void deleteFrom(List<String> unused, int start, long deleted) {
    if (start == unused.size() || !usage.isShort()) {
      shard.timers().schedule(PAUSE_MS, () -> isBusy = false);
      if (deleted > 0) {
        LOG.warn(
            "Groups have nearly filled their share of the heap, so {} that were unused for over {} days have been deleted. To keep more, raise -Xmx in TIDEMARK_HEAP_OPTS.",
            deleted,
            MIN_AGE.toDays());
      }
      return;
    }
    int end = Math.min(unused.size(), start + Math.ceilDiv(unused.size(), STEPS));
    Detour.whenComplete(
        shard,
        delete.apply(unused.subList(start, end)),
        (results, failure) -> {
          long more =
              failure != null
                  ? 0
                  : results.stream().filter(one -> one.errorCode() == Errors.NONE.code()).count();
          shard.execute(() -> deleteFrom(unused, end, deleted + more));
        });
  }
}
