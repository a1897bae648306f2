package dev.tidemark.compare;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.DigestScan;
import dev.tidemark.log.LogId;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Computes digests of this broker's replicas in the background. Each starts with a small table of
 * keys, so that small logs never wait, and starts again as one of the {@link LargeScans} if that
 * overflows. Owned by the data shard.
 */
final class LocalDigests {
  private static final String QUEUE = "compare";

  /** How soon a replica that has failed, as on a hung disk, gives up its turn at a large scan. */
  private static final long CHECK_INTERVAL_MS = 1_000;

  private record Key(PartitionReplica replica, DigestQuery query) {}

  private final Shard shard;
  private final LargeScans largeScans;
  private final BiConsumer<LogId, Long> onDamage;

  /** Merges identical queries, since a leader needs the same digest for each follower. */
  private final Map<Key, List<Consumer<RangeDigest>>> running = new HashMap<>();

  private long bytesRead;

  /** {@code onDamage} gets a replica and the offset at which it could not be read. */
  LocalDigests(Shard shard, LargeScans largeScans, BiConsumer<LogId, Long> onDamage) {
    this.shard = shard;
    this.largeScans = largeScans;
    this.onDamage = onDamage;
  }

  long bytesRead() {
    return bytesRead;
  }

  /** Calls back once, in a later event. */
  void digest(PartitionReplica replica, DigestQuery query, Consumer<RangeDigest> callback) {
    Key key = new Key(replica, query);
    if (!running.containsKey(key)) {
      new Task(key).start(false);
    }
    // Registered only after the scan has started. If starting it throws, later requests for the
    // range must not wait for it.
    running.computeIfAbsent(key, any -> new ArrayList<>(2)).add(callback);
  }

  /** The computation of one digest. */
  private final class Task implements LargeScans.Scan {
    private final Key key;
    private boolean isLarge;
    private boolean hasEnded;

    Task(Key key) {
      this.key = key;
    }

    void start(boolean large) {
      isLarge = large;
      long startOffset = key.replica.marks().expectedStartOffset();
      step(new DigestScan(key.replica.log(), startOffset, key.query, large));
    }

    private void step(DigestScan scan) {
      key.replica
          .background()
          .run(
              QUEUE,
              scan::step,
              Reply.of(result -> proceed(() -> onStep(scan, result)), failure -> abandon()));
    }

    private void onStep(DigestScan scan, Optional<RangeDigest> result) {
      if (!scan.isCurrent()) {
        abandon();
      } else if (result.isEmpty()) {
        step(scan);
      } else if (result.get().status() == RangeDigest.Status.TOO_MANY_KEYS && !isLarge) {
        checkPeriodically();
      } else {
        end(result.get());
      }
    }

    private void checkPeriodically() {
      shard.timers().schedule(CHECK_INTERVAL_MS, () -> proceed(this::checkPeriodically));
      startIfAdmitted();
    }

    @Override
    public void onAdmitted() {
      shard.execute(() -> proceed(this::startIfAdmitted));
    }

    private void startIfAdmitted() {
      if (!isLarge && largeScans.tryAcquire(this)) {
        start(true);
      }
    }

    /** Ends the task if it cannot go on, since other digests may be waiting for its turn. */
    private void proceed(Runnable next) {
      if (hasEnded || !isValid(key.replica, key.query)) {
        abandon();
        return;
      }
      try {
        next.run();
      } catch (RuntimeException e) {
        abandon();
        throw e;
      }
    }

    private void abandon() {
      end(RangeDigest.of(RangeDigest.Status.UNAVAILABLE));
    }

    private void end(RangeDigest digest) {
      if (!hasEnded) {
        hasEnded = true;
        try {
          largeScans.release(this);
        } finally {
          finish(key, digest);
        }
      }
    }
  }

  /** False if the replica has stopped or failed, or compaction has passed the query's horizon. */
  static boolean isValid(PartitionReplica replica, DigestQuery query) {
    // A mirror's replicas may have copied a range before and after the source compacted it.
    long sourceHorizon = replica instanceof PartitionLeader leader ? leader.sourceHorizon() : 0;
    boolean isOvertaken =
        query.kind().isOfRecords()
            && Math.max(replica.marks().compactionHorizon(), sourceHorizon) > query.horizon();
    return !replica.isStopped() && replica.log().isScannable() && !isOvertaken;
  }

  private void finish(Key key, RangeDigest digest) {
    bytesRead += digest.bytesRead();
    if (digest.status() == RangeDigest.Status.OK) {
      key.replica.marks().onDigest(key.query.startOffset(), key.query.endOffset());
    } else if (digest.status() == RangeDigest.Status.DAMAGED) {
      onDamage.accept(key.replica.log().id(), digest.firstOffset());
    }
    requireNonNull(running.remove(key)).forEach(callback -> callback.accept(digest));
  }
}
