package dev.tidemark.replica;

import dev.tidemark.env.Reply;
import dev.tidemark.log.FlushTask;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.producer.ProducerSnapshot;
import dev.tidemark.log.producer.ProducerWindow;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a new replica of a tiered partition about the producers of the records that it does not
 * copy. Those records can still be read, so a retry must not store them again. The replica fetches
 * only once the producers are on its disk, so it cannot join the ISR without them.
 */
@NullMarked
public final class EarlierProducers {
  /** Keeps the response under 3 MB. */
  private static final int MAX_PRODUCERS = 10_000;

  private EarlierProducers() {}

  /** A log without epochs has been emptied. No client writes to a mirror. */
  static boolean mayBeLacking(PartitionFollower follower) {
    PartitionLog log = follower.log();
    return log.config().isTiered()
        && log.sizeInBytes() == 0
        && log.logEndOffset() > 0
        && log.producers().isEmpty()
        && log.epochs().latestEpoch() < 0
        && !follower.link().isMirror();
  }

  public static byte[] snapshotOf(PartitionLeader leader, long belowOffset) {
    return ProducerSnapshot.toFile(leader.log().producers().below(belowOffset, MAX_PRODUCERS));
  }

  /** Suspends the follower until the producers are durable, or the sync has failed its log. */
  static void store(PartitionFollower follower, byte[] snapshot) throws IOException {
    List<ProducerWindow> windows = ProducerSnapshot.parse(snapshot);
    if (windows == null || windows.isEmpty()) {
      return;
    }
    follower.log().restoreProducers(windows);
    FlushTask sync = follower.log().syncs().flush();
    Reply<Boolean> reply = Reply.of(sync::succeed, sync::fail, follower::endStateWrite);
    sync.submit(() -> follower.context().background().run(PartitionReplica.SYNCS, sync, reply));
    follower.beginStateWrite(); // only now, since a failure to submit must not suspend it
  }
}
