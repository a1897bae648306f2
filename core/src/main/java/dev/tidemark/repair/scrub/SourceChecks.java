package dev.tidemark.repair.scrub;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.PartitionFollower;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has leaders read their logs before this shard's followers empty theirs to copy them again. A
 * leader that finds damage patches it from the follower, which may have the last intact copy. The
 * scans are not throttled, since the copy reads as much; one runs at a time for each leader. Owned
 * by the data shard.
 */
public final class SourceChecks {
  private static final Logger LOG = LoggerFactory.getLogger(SourceChecks.class);
  private static final long FIRST_BACKOFF_MS = 500;
  private static final int MAX_DOUBLINGS = 6;

  private final Timers timers;
  private final Supplier<PeerChecks> newPeer;
  private final Map<Integer, ArrayDeque<Check>> byLeader = new HashMap<>();

  public SourceChecks(Timers timers, Supplier<PeerChecks> newPeer) {
    this.timers = timers;
    this.newPeer = newPeer;
  }

  /** See {@link dev.tidemark.replica.ReplicaRepairs#checkSource}. */
  public void start(PartitionFollower follower, BooleanSupplier isWanted, Runnable onIntact) {
    enqueue(new Check(follower, isWanted, onIntact));
  }

  private void enqueue(Check check) {
    if (!byLeader.containsKey(check.leaderId)) {
      timers.schedule(0, () -> scanNext(check.leaderId));
    }
    byLeader.computeIfAbsent(check.leaderId, id -> new ArrayDeque<>()).add(check);
  }

  private void scanNext(int leaderId) {
    ArrayDeque<Check> queue = requireNonNull(byLeader.get(leaderId));
    queue.removeIf(one -> !one.isWanted.getAsBoolean());
    Check check = queue.poll();
    if (check == null) {
      byLeader.remove(leaderId);
      return;
    }
    LogId id = check.log.id();
    newPeer
        .get()
        .check(
            leaderId,
            new CheckQuery(
                id.topic(), id.partition(), check.offset, check.log.logEndOffset(), false),
            result -> {
              timers.schedule(0, () -> scanNext(leaderId));
              if (check.isWanted.getAsBoolean()) {
                check.onScanned(result);
              }
            });
  }

  private final class Check {
    private final PartitionLog log;
    private final int leaderId;
    private final BooleanSupplier isWanted;
    private final Runnable onIntact;
    private long offset;
    private int failures;

    Check(PartitionFollower follower, BooleanSupplier isWanted, Runnable onIntact) {
      this.log = follower.log();
      this.leaderId = follower.leaderId();
      this.isWanted = isWanted;
      this.onIntact = onIntact;
      this.offset = log.logStartOffset();
    }

    void onScanned(@Nullable RangeCheck result) {
      if (result == null || !result.topicId().equals(log.id().topicId().toString())) {
        retryLater("it cannot be read");
      } else if (result.damage() != null) {
        retryLater("it is damaged at " + result.damage());
      } else if (result.isAtLogEnd()
          || result.nextOffset() >= log.logEndOffset()
          || result.nextOffset() <= offset) {
        onIntact.run(); // a leader of release 0.1.0 makes no progress beyond its high watermark
      } else {
        offset = result.nextOffset();
        enqueue(this);
      }
    }

    private void retryLater(String reason) {
      if (Integer.bitCount(failures) == 1) {
        LOG.warn(
            "[Partition {}] Keeping this log instead of copying that of broker {}, because {}. See docs/troubleshoot/partitions.md#when-a-leader-cannot-be-repaired if this lasts",
            log.id(),
            leaderId,
            reason);
      }
      timers.schedule(FIRST_BACKOFF_MS << Math.min(failures++, MAX_DOUBLINGS), () -> enqueue(this));
    }
  }
}
