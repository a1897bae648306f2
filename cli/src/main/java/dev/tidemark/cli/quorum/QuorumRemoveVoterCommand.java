package dev.tidemark.cli.quorum;

import dev.tidemark.cli.common.CommandException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.Uuid;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark quorum remove-voter}. */
@Command(
    name = "remove-voter",
    description = "Removes a controller from the voters. If it is running, it becomes an observer.")
final class QuorumRemoveVoterCommand extends VoterChangeCommand {
  @Parameters(paramLabel = "ID", description = "The voter's node id.")
  int id;

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    QuorumInfo quorum = await(admin.describeMetadataQuorum().quorumInfo());
    ReplicaState voter =
        quorum.voters().stream()
            .filter(node -> node.replicaId() == id)
            .findFirst()
            .orElseThrow(
                () ->
                    CommandException.failed(
                        "node " + id + " is not a voter; 'tidemark quorum' lists the voters"));
    if (voter.replicaDirectoryId().equals(Uuid.ZERO_UUID)) {
      throw CommandException.failed(
          "voters cannot be changed until all of controller.quorum.voters have run at the same time; start those that are down");
    }
    // Require a caught-up majority of the remaining voters. Without one, Raft would accept the
    // change and then never commit it, or anything after it.
    int remaining = quorum.voters().size() - 1;
    long caughtUp =
        quorum.voters().stream()
            .filter(node -> node.replicaId() != id && isCaughtUp(node, quorum))
            .count();
    if (2 * caughtUp <= remaining) {
      throw CommandException.failed(
          "without node %d the quorum would have no majority: %d of the other %d voters are caught up; start or remove those that are down, or add a voter first"
              .formatted(id, caughtUp, remaining));
    }
    Void unused = await(admin.removeRaftVoter(id, voter.replicaDirectoryId()).all());
    System.out.println(
        "Removed voter " + id + " with directory " + voter.replicaDirectoryId() + ".");
  }
}
