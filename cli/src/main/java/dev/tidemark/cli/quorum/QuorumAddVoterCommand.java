package dev.tidemark.cli.quorum;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.node.ConfigOptions;
import dev.tidemark.cli.node.ServerRun;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.server.node.LocalVoter;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.AddRaftVoterOptions;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark quorum add-voter}. */
@Command(
    name = "add-voter",
    description =
        "Adds the running controller that --config describes as a voter. Run it on that controller's machine.")
final class QuorumAddVoterCommand extends VoterChangeCommand {
  @Mixin ConfigOptions options = new ConfigOptions();

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    LocalVoter local = readLocal();
    int id = local.nodeId();
    QuorumInfo quorum = await(admin.describeMetadataQuorum().quorumInfo());
    for (ReplicaState voter : quorum.voters()) {
      if (voter.replicaId() == id && voter.replicaDirectoryId().equals(local.directoryId())) {
        System.out.println("Node " + id + " is a voter already.");
        return;
      }
      if (voter.replicaId() == id) {
        throw CommandException.failed(
            "node %d is still a voter with directory %s; run 'tidemark quorum remove-voter %d' first"
                .formatted(id, voter.replicaDirectoryId(), id));
      }
    }
    if (quorum.observers().stream()
        .noneMatch(node ->
            node.replicaDirectoryId().equals(local.directoryId()) && isCaughtUp(node, quorum))) {
      throw CommandException.failed(
          "node %d has not caught up with this cluster; start it and wait until 'tidemark quorum' lists it with a lag of 0"
              .formatted(id));
    }
    Set<RaftVoterEndpoint> endpoints =
        Set.of(new RaftVoterEndpoint(local.listenerName(), local.host(), local.port()));
    Void _ =
        await(
            admin
                .addRaftVoter(
                    id,
                    local.directoryId(),
                    endpoints,
                    new AddRaftVoterOptions().setClusterId(Optional.of(local.clusterId())))
                .all());
    System.out.println("Added voter " + id + " with directory " + local.directoryId() + ".");
  }

  private LocalVoter readLocal() throws CommandException {
    try {
      return LocalVoter.read(ServerRun.configs(options.toServerOptions()).values());
    } catch (InvalidConfigException
        | LogDirRejectedException
        | IllegalArgumentException
        | IOException e) {
      throw CommandException.failed(FailureText.of(e));
    }
  }
}
