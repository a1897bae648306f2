package dev.tidemark.cli.quorum;

import static dev.tidemark.cli.common.AdminCommand.await;

import dev.tidemark.cli.common.CommandException;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.VoterNotFoundException;

/** Takes the vote from a node that leaves the cluster. It may be dead, or the active controller. */
public final class VoterRetirement {
  /** An election or another voter change makes an attempt fail. */
  private static final int MAX_ATTEMPTS = 10;

  private static final long BACKOFF_MS = 500;

  private VoterRetirement() {}

  /** Throws, with the reason, if the quorum cannot do without the node's vote. */
  public static void check(Admin admin, int nodeId) throws CommandException, InterruptedException {
    var _ = removableVote(admin, nodeId);
  }

  /** Removes the node from the voters, unless it has no vote or is the whole cluster. */
  public static void run(Admin admin, int nodeId) throws CommandException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        Optional<ReplicaState> vote = removableVote(admin, nodeId);
        if (vote.isPresent()) {
          Void _ = await(admin.removeRaftVoter(nodeId, vote.get().replicaDirectoryId()).all());
        }
        return;
      } catch (CommandException e) {
        boolean mayPass =
            e.getCause() instanceof RetriableException
                || e.getCause() instanceof VoterNotFoundException;
        if (!mayPass || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        Thread.sleep(BACKOFF_MS);
      }
    }
  }

  private static Optional<ReplicaState> removableVote(Admin admin, int nodeId)
      throws CommandException, InterruptedException {
    QuorumInfo quorum = await(admin.describeMetadataQuorum().quorumInfo());
    Optional<ReplicaState> vote =
        quorum.voters().stream().filter(voter -> voter.replicaId() == nodeId).findFirst();
    if (vote.isEmpty() || (quorum.voters().size() == 1 && quorum.observers().isEmpty())) {
      return Optional.empty();
    }
    if (quorum.voters().size() == 1) {
      throw CommandException.failed(
          "node %d is the only voter; first run 'tidemark quorum add-voter --config FILE' on another node with the controller role"
              .formatted(nodeId));
    }
    requireRemovable(vote.get(), quorum);
    return vote;
  }

  static void requireRemovable(ReplicaState voter, QuorumInfo quorum) throws CommandException {
    int id = voter.replicaId();
    if (voter.replicaDirectoryId().equals(Uuid.ZERO_UUID)) {
      throw CommandException.failed(
          "voters cannot be changed until all of controller.quorum.voters have run at the same time; start those that are down");
    }
    // Require a caught-up majority of the remaining voters. Without one, Raft would accept the
    // change and then never commit it, or anything after it.
    int remaining = quorum.voters().size() - 1;
    long caughtUp =
        quorum.voters().stream()
            .filter(node -> node.replicaId() != id && VoterChangeCommand.isCaughtUp(node, quorum))
            .count();
    if (2 * caughtUp <= remaining) {
      throw CommandException.failed(
          "without node %d the quorum would have no majority: %d of the other %d voters are caught up; start or remove those that are down, or add a voter first"
              .formatted(id, caughtUp, remaining));
    }
  }
}
