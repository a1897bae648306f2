package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.protocol.batch.EpochMarker;
import dev.tidemark.protocol.batch.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the copied part of a promoted mirror's log. Every replica forgets the source's producers:
 * both clusters count producer ids from 0, so a new producer's batch could otherwise be
 * acknowledged as a duplicate. From the first new batch on, the log does that itself, by the
 * distance between the leader epochs.
 *
 * <p>The leader aborts the source's open transactions, which no coordinator here would end, and
 * appends the promotion marker after them. Without any, it appends nothing, unless a replica may be
 * of a release that needs the marker.
 *
 * <p>An election or a power loss can remove any suffix of these batches, even long after the topic
 * became writable. So each leader checks the log before its first append, and no state records that
 * a promotion is complete.
 */
final class Promotion {
  private static final Logger LOG = LoggerFactory.getLogger(Promotion.class);

  private Promotion() {}

  /** Call at the start of a leader epoch. */
  static void completeIfNeeded(PartitionLeader leader) {
    PartitionLog log = leader.log();
    if (!leader.link().isPromoted() || !isNeeded(log, leader.link().firstEpoch())) {
      return;
    }
    int epoch = leader.leaderEpoch();
    long endOffset = log.logEndOffset();
    if (endsWithCopies(leader)
        && log.producers().oldestOpen() == null
        && !leader.context().brokers().needPromotionMarkers()) {
      log.producers().forgetIdle();
      LOG.info(
          "[Partition {}] Promoted at offset {} in leader epoch {}", log.id(), endOffset, epoch);
      return;
    }
    try {
      for (ProducerEntry producer : log.producers().entries()) {
        if (producer.currentTxnFirstOffset() >= 0) {
          var _ = log.append(abortMarker(leader, producer), epoch, AppendOrigin.COORDINATOR);
        }
      }
      var _ =
          log.append(
              EpochMarker.ofPromotion(leader.brokerId(), epoch), epoch, AppendOrigin.COORDINATOR);
      leader.syncIfDue();
      LOG.info(
          "[Partition {}] Promoted at offset {} in leader epoch {}; aborted {} open transactions",
          log.id(),
          endOffset,
          epoch,
          log.logEndOffset() - endOffset - 1);
    } catch (AppendRejectedException | IOException e) {
      if (log.failure() == null) { // it must take no write without the marker
        throw log.status().failUnexpectedly("promotion", new IllegalStateException(e));
      }
      LOG.warn(
          "[Partition {}] The promotion is left to the next leader: {}", log.id(), e.getMessage());
    }
  }

  /**
   * Keeps a follower's producers like its leader's until the first new batch arrives.
   *
   * @param isAtLeadersEnd whether the log is known to have all of the leader's abort markers
   */
  static void follow(PartitionFollower follower, boolean isAtLeadersEnd) {
    if (!follower.link().isPromoted() || !endsWithCopies(follower)) {
      return;
    }
    ProducerState producers = follower.log().producers();
    producers.forgetIdle();
    if (isAtLeadersEnd) {
      // A leader that was copied after a transaction's records were deleted does not know it.
      for (ProducerEntry open : producers.entries()) {
        long lastOffset =
            Math.max(open.currentTxnFirstOffset(), producers.lastOffsetOf(open.producerId()));
        if (lastOffset < follower.log().logStartOffset()) {
          producers.forget(open.producerId());
        }
      }
    }
  }

  private static boolean endsWithCopies(PartitionReplica replica) {
    PartitionLog log = replica.log();
    return log.epochs().epochForOffset(log.logEndOffset() - 1) < replica.link().firstEpoch();
  }

  private static boolean isNeeded(PartitionLog log, int firstEpoch) {
    int lastEpoch = log.epochs().epochForOffset(log.logEndOffset() - 1);
    if (lastEpoch < firstEpoch) {
      return log.logEndOffset() > 0;
    }
    // If only abort markers have survived, their producers are still known.
    return log.producers()
        .hasLastOffset(offset ->
            log.epochs().epochForOffset(offset) >= 0
                && log.epochs().epochForOffset(offset) < firstEpoch);
  }

  private static ByteBuffer abortMarker(PartitionLeader leader, ProducerEntry producer) {
    LogId id = leader.log().id();
    return new TransactionMarker(
            new TopicPartition(id.topic(), id.partition()),
            producer.producerId(),
            producer.epoch(),
            false,
            Math.max(0, producer.coordinatorEpoch()),
            false,
            leader.leaderEpoch())
        .batch(leader.context().clock().wallMs());
  }
}
