package dev.tidemark.cli.quorum;

import dev.tidemark.cli.common.CommandException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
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
            .orElseThrow(() ->
                CommandException.failed(
                    "node " + id + " is not a voter; 'tidemark quorum' lists the voters"));
    VoterRetirement.requireRemovable(voter, quorum);
    Void _ = await(admin.removeRaftVoter(id, voter.replicaDirectoryId()).all());
    System.out.println(
        "Removed voter " + id + " with directory " + voter.replicaDirectoryId() + ".");
  }
}
