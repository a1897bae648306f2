package dev.tidemark.repair.compare;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.DigestScan;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Computes digests of this broker's replicas in the background. Owned by the data shard. */
final class LocalDigests {
  private static final String QUEUE = "compare";

  /**
   * Small batches cost CPU rather than I/O. The shard runs between two steps, so short ones keep a
   * scan from holding a core that requests wait for.
   */
  private static final int STEP_BATCHES = 2_048;

  private record Key(PartitionReplica replica, DigestQuery query) {}

  private final BiConsumer<LogId, Long> onDamage;

  /** Merges identical queries, since a leader needs the same digest for each follower. */
  private final Map<Key, List<Consumer<RangeDigest>>> running = new HashMap<>();

  private long bytesRead;

  /** {@code onDamage} gets a replica and the offset at which it could not be read. */
  LocalDigests(BiConsumer<LogId, Long> onDamage) {
    this.onDamage = onDamage;
  }

  long bytesRead() {
    return bytesRead;
  }

  /** Calls back once, in a later event. */
  void digest(PartitionReplica replica, DigestQuery query, Consumer<RangeDigest> callback) {
    Key key = new Key(replica, query);
    if (!running.containsKey(key)) {
      step(key, new DigestScan(replica.log(), replica.marks().expectedStartOffset(), query));
    }
    // Registered only after the scan has started. If starting it throws, later requests for the
    // range must not wait for it.
    running.computeIfAbsent(key, any -> new ArrayList<>(2)).add(callback);
  }

  private void step(Key key, DigestScan scan) {
    key.replica
        .background()
        .run(
            QUEUE,
            () -> scan.step(STEP_BATCHES),
            Reply.of(result -> onStep(key, scan, result), failure -> abandon(key)));
  }

  private void onStep(Key key, DigestScan scan, Optional<RangeDigest> result) {
    if (!isValid(key.replica) || !scan.isCurrent()) {
      abandon(key);
    } else if (key.replica instanceof PartitionLeader && scan.repairIndex(key.replica.log())) {
      abandon(key); // a leader that withdrew instead could stop writes
    } else if (result.isPresent()) {
      finish(key, result.get());
    } else {
      // Later requests for the range must not wait for a scan that has not started.
      Failures.runOrUndo(() -> step(key, scan), () -> abandon(key));
    }
  }

  private void abandon(Key key) {
    finish(key, RangeDigest.of(RangeDigest.Status.UNAVAILABLE));
  }

  /** False if the replica has stopped or failed. */
  static boolean isValid(PartitionReplica replica) {
    return !replica.isStopped() && replica.log().status().isScannable();
  }

  private void finish(Key key, RangeDigest digest) {
    bytesRead += digest.bytesRead();
    if (digest.status() == RangeDigest.Status.OK) {
      key.replica.marks().onDigest(key.query.startOffset(), key.query.endOffset());
    } else if (digest.status() == RangeDigest.Status.DAMAGED) {
      onDamage.accept(key.replica.log().id(), digest.firstOffset());
    }
    requireNonNull(running.remove(key)).forEach(callback -> callback.accept(digest));
    if (digest.status() == RangeDigest.Status.COMPACTING) {
      key.replica.log().compaction().wakeCleaner();
    }
  }
}
