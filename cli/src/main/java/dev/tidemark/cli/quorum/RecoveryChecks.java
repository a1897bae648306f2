package dev.tidemark.cli.quorum;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.quorum.PeerSurvey.Peer;
import dev.tidemark.quorum.ControllerStatus;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.StoredMetadata;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** Decides from what the other nodes report whether the quorum is lost. */
record RecoveryChecks(QuorumVoter self, StoredMetadata stored, List<Peer> peers) {

  /** Throws if the cluster does not need a recovery on this node. */
  void requireLost() throws CommandException {
    for (Peer peer : peers) {
      ControllerStatus status = peer.status();
      if (status == null || stored.lineage().supersedes(status.lineage())) {
        continue;
      }
      if (!status.lineage().equals(stored.lineage())) {
        throw CommandException.failed(
            "node %d already belongs to a recovered quorum; run 'tidemark quorum rejoin' on this node instead"
                .formatted(peer.nodeId()));
      }
      if (status.isLeader()) {
        throw CommandException.failed(
            "the quorum is not lost: node %d is the active controller. Start this node"
                .formatted(peer.nodeId()));
      }
    }
    List<Integer> available =
        stored.voters().stream().filter(this::mayVote).map(QuorumVoter::nodeId).toList();
    if (available.size() > stored.voters().size() / 2) {
      throw CommandException.failed(
          "the quorum is not lost: the voters %s are a majority of %d. Start this node. If no controller is elected then, the voters' logs say why"
              .formatted(available, stored.voters().size()));
    }
  }

  /**
   * Throws if a node's metadata has grown, which takes a controller that this node cannot reach.
   */
  void requireNoProgress(List<Peer> later) throws CommandException {
    for (Peer peer : peers) {
      if (peer.endOffset() >= 0
          && later.stream()
              .anyMatch(one ->
                  one.address().equals(peer.address()) && one.endOffset() > peer.endOffset())) {
        throw CommandException.failed(
            "the quorum is not lost: node %d still receives metadata from an active controller. Check this machine's connection to the controllers"
                .formatted(peer.nodeId()));
      }
    }
  }

  private boolean mayVote(QuorumVoter voter) {
    if (voter.nodeId() == self.nodeId()) {
      return stored.damage() == null && hasDirectory(voter, self.directoryId());
    }
    return peers.stream()
        .filter(peer -> peer.nodeId() == voter.nodeId() && peer.isRunning())
        .anyMatch(peer ->
            peer.status() == null
                ? peer.address().equals(voter.address())
                : hasDirectory(voter, peer.status().directoryId()));
  }

  /** A static voter has no directory id until the voters are stored in the log. */
  private static boolean hasDirectory(QuorumVoter voter, Uuid directoryId) {
    return voter.directoryId().equals(Uuid.ZERO_UUID) || voter.directoryId().equals(directoryId);
  }

  /** The node with the best log by Raft's order, if that is better than the local one. */
  Optional<Peer> betterSurvivor() {
    return peers.stream()
        .filter(peer ->
            epochOf(peer) == stored.lastEpoch()
                ? peer.endOffset() > stored.endOffset()
                : epochOf(peer) > stored.lastEpoch())
        .max(Comparator.comparingInt(this::epochOf).thenComparingLong(Peer::endOffset));
  }

  /** A broker reports only committed records, for which the offset decides. */
  private int epochOf(Peer peer) {
    return peer.status() == null ? stored.lastEpoch() : peer.status().lastEpoch();
  }
}
