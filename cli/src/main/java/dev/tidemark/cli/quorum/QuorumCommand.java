package dev.tidemark.cli.quorum;

import dev.tidemark.cli.cluster.NodeVersions;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark quorum}. */
@Command(
    name = "quorum",
    subcommands = {
      QuorumAddVoterCommand.class,
      QuorumRemoveVoterCommand.class,
      QuorumRecoverCommand.class,
      QuorumRejoinCommand.class
    },
    description = "Prints the active controller, and each node's role and lag in the metadata log.")
public final class QuorumCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    QuorumInfo quorum = await(admin.describeMetadataQuorum().quorumInfo());
    NodeVersions versions = new NodeVersions(bootstrap.caller(), brokers(), controllers(quorum));
    long end =
        quorum.voters().stream()
            .filter(voter -> voter.replicaId() == quorum.leaderId())
            .mapToLong(ReplicaState::logEndOffset)
            .max()
            .orElse(-1);
    List<Map<String, @Nullable Object>> nodes = new ArrayList<>();
    quorum
        .voters()
        .forEach(one ->
            nodes.add(
                document(
                    one,
                    one.replicaId() == quorum.leaderId() ? "active" : "voter",
                    end,
                    versions)));
    quorum.observers().forEach(one -> nodes.add(document(one, "observer", end, versions)));
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("activeController", quorum.leaderId());
    document.put("epoch", quorum.leaderEpoch());
    document.put("highWatermark", quorum.highWatermark());
    document.put("nodes", nodes);
    output.print(document, () -> printText(quorum, nodes));
    quorum.voters().forEach(voter -> explainSecondDirectory(voter, quorum));
  }

  /**
   * Returns the brokers, or an empty list on a failure, since the quorum is still worth showing.
   */
  private List<Node> brokers() throws CommandException {
    try {
      return bootstrap.calls().brokers();
    } catch (IOException e) {
      System.err.println("The brokers' versions are missing: " + e.getMessage());
      return List.of();
    }
  }

  private static List<Node> controllers(QuorumInfo quorum) {
    return quorum.nodes().values().stream()
        .flatMap(node ->
            node.endpoints().stream().map(at -> new Node(node.nodeId(), at.host(), at.port())))
        .toList();
  }

  private static void explainSecondDirectory(ReplicaState voter, QuorumInfo quorum) {
    for (ReplicaState observer : quorum.observers()) {
      if (observer.replicaId() == voter.replicaId()
          && observer.lastFetchTimestamp().orElse(0) > voter.lastFetchTimestamp().orElse(0)) {
        System.err.printf(
            "Node %d runs on a new directory and does not vote. Run 'tidemark quorum remove-voter %d', then 'tidemark quorum add-voter' on its machine.%n",
            voter.replicaId(), voter.replicaId());
      }
    }
  }

  private static Map<String, @Nullable Object> document(
      ReplicaState node, String role, long leaderEnd, NodeVersions versions) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("node", node.replicaId());
    document.put("role", role);
    document.put("logEndOffset", node.logEndOffset());
    document.put("lag", node.logEndOffset() < 0 ? null : leaderEnd - node.logEndOffset());
    document.put("directoryId", node.replicaDirectoryId().toString());
    document.put("version", versions.of(node.replicaId()));
    return document;
  }

  private static void printText(QuorumInfo quorum, List<Map<String, @Nullable Object>> nodes) {
    System.out.printf(
        "active controller %d  epoch %d  high watermark %d%n",
        quorum.leaderId(), quorum.leaderEpoch(), quorum.highWatermark());
    TextTable table =
        new TextTable("NODE", "ROLE", "LOG-END-OFFSET", "LAG", "DIRECTORY-ID", "VERSION");
    for (Map<String, @Nullable Object> one : nodes) {
      List<@Nullable Object> row = new ArrayList<>(one.values());
      table.add(row.toArray());
    }
    table.print();
  }
}
