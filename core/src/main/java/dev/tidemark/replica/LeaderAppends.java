package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether a leader may append, and writes its epoch markers. */
final class LeaderAppends {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderAppends.class);

  private LeaderAppends() {}

  static void requireLinkAllows(PartitionLeader leader, AppendOrigin origin)
      throws AppendRejectedException {
    TopicLink link = leader.link();
    String topic = leader.log().id().topic();
    if (link.isMirror() && origin != AppendOrigin.REPLICATION) {
      throw new AppendRejectedException(
          Errors.POLICY_VIOLATION,
          "%s is a mirror. Write to the source of the link %s, or run 'tidemark link promote'."
              .formatted(topic, link.name()));
    }
    if (link.state() == TopicLink.State.FENCED && origin != AppendOrigin.TRANSACTION_MARKER) {
      throw new AppendRejectedException(
          Errors.POLICY_VIOLATION,
          "%s is fenced. Write to the cluster that has taken it over, or run 'tidemark link unfence'."
              .formatted(topic));
    }
  }

  static void requireWritable(PartitionLeader leader, AppendOrigin origin)
      throws AppendRejectedException {
    requireLinkAllows(leader, origin);
    if (origin != AppendOrigin.REPLICATION && leader.log().config().isRestoring()) {
      // Retriable, so that producers keep their records through a short restore.
      throw new AppendRejectedException(
          Errors.NOT_ENOUGH_REPLICAS,
          "%s is being restored. If 'tidemark restore' was interrupted, run it again."
              .formatted(leader.log().id().topic()));
    }
    if (leader.isDraining()) {
      throw new AppendRejectedException(
          Errors.NOT_LEADER_OR_FOLLOWER,
          "The leadership of " + leader.log().id() + " is moving to another broker.");
    }
  }

  static void requireMinIsr(LogId id, IsrState isrState, int minIsr)
      throws AppendRejectedException {
    if (isrState.isUnderMinIsr(minIsr)) {
      Probe.TOO_FEW_IN_SYNC.reached();
      int required = isrState.effectiveMinIsr(minIsr);
      String limit =
          required > minIsr
              ? "the " + required + " that quorum commit needs"
              : "min.insync.replicas = " + minIsr;
      throw new AppendRejectedException(
          Errors.NOT_ENOUGH_REPLICAS,
          "The in-sync replicas of "
              + id
              + " are "
              + isrState.committed()
              + ", fewer than "
              + limit
              + ".");
    }
  }

  /**
   * Appends a marker for the new leader epoch, so that records from earlier epochs can commit
   * without waiting for a producer. A new partition has no such records, and gets no marker.
   */
  static void appendEpochMarker(PartitionLeader leader) {
    PartitionLog log = leader.log();
    int epoch = leader.leaderEpoch();
    if (epoch == 0 && log.logEndOffset() == 0) {
      return;
    }
    try {
      AppendResult _ =
          log.append(
              EpochMarker.of(leader.context().brokerId(), epoch), epoch, AppendOrigin.COORDINATOR);
      leader.syncIfDue();
    } catch (AppendRejectedException | IOException e) {
      // The log has failed, so the replica will withdraw. Until then the high watermark does not
      // advance.
      LOG.warn(
          "[Partition {}] Failed to append the marker for leader epoch {}: {}",
          log.id(),
          epoch,
          e.getMessage());
    }
  }
}
