package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.producer.ProducerSnapshot;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.replica.isr.FollowerFetch;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a new replica of a tiered partition about the producers of the records that it does not
 * copy. Those records can still be read, so a retry must not store them again.
 */
@NullMarked
public final class EarlierProducers {
  /** Keeps a partition's part of the response under 300 KB. */
  private static final int MAX_PRODUCERS = 1_000;

  private EarlierProducers() {}

  /** A log without epochs has been emptied. No client writes to a mirror. */
  public static boolean areNeeded(PartitionLeader leader, FollowerFetch fetch) {
    return fetch.lastFetchedEpoch() < 0
        && fetch.fetchOffset() > 0
        && leader.log().config().isTiered()
        && !leader.log().producers().isEmpty()
        && !leader.link().isMirror();
  }

  public static byte[] snapshotFor(PartitionLeader leader, FollowerFetch fetch) {
    return ProducerSnapshot.toFile(
        leader.log().producers().below(fetch.fetchOffset(), MAX_PRODUCERS));
  }

  /** Does nothing if the follower has records or producers of its own. */
  static void restore(PartitionFollower follower, byte[] snapshot) throws IOException {
    PartitionLog log = follower.log();
    if (log.failure() != null || log.sizeInBytes() > 0 || !log.producers().isEmpty()) {
      return;
    }
    List<ProducerWindow> windows = ProducerSnapshot.parse(snapshot);
    if (windows != null && !windows.isEmpty()) {
      log.restoreProducers(windows);
      follower.startFlush();
    }
  }
}
