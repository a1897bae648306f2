package dev.tidemark.cli.quorum;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.quorum.PeerSurvey.Peer;
import dev.tidemark.quorum.ControllerStatus;
import dev.tidemark.quorum.Lineage;
import dev.tidemark.quorum.MetadataReplacement;
import dev.tidemark.quorum.QuorumAddress;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code tidemark quorum rejoin}. */
@Command(
    name = "rejoin",
    description =
        "Makes this stopped node follow a quorum that was recovered on another node. Its partitions are kept.")
final class QuorumRejoinCommand extends StoppedNodeCommand {
  @Override
  void run(Local node, PeerSurvey survey)
      throws IOException, CommandException, InterruptedException {
    int id = node.config().nodeId();
    Lineage own = MetadataReplacement.lineageOf(node.metadataLogDir());
    // Without its log, the node will know no other addresses than these.
    Map<QuorumAddress, Integer> controllers = new LinkedHashMap<>();
    node.bootstrapServers().forEach(address -> controllers.put(address, -1));
    Lineage recovered = latestLineage(own, survey.ask(controllers, Map.of()));
    if (recovered.equals(own)) {
      System.out.printf("Node %d follows the recovered quorum already. Start it.%n", id);
      return;
    }
    System.out.printf(
        "Node %d will fetch the recovered quorum's metadata. Its present metadata log is kept as %s.%n",
        id, node.keptPath());
    System.out.println(
        "Records that the new leaders lack become lost tails, and partitions that the quorum does not know become stray directories.");
    if (!recovered.supersedes(own)) {
      System.out.println(
          "This node belongs to a separate recovery. If that one has accepted writes, replace this node with empty log directories instead.");
    }
    requireConfirmation();
    MetadataReplacement.rejoin(node.metadataLogDir(), recovered);
    System.out.printf("Node %d now follows the recovered quorum. Start it.%n", id);
  }

  private static Lineage latestLineage(Lineage own, List<Peer> peers) throws CommandException {
    List<Lineage> found =
        peers.stream()
            .flatMap(peer -> Stream.ofNullable(peer.status()))
            .map(ControllerStatus::lineage)
            .filter(one -> one.isRecovered() && !own.supersedes(one))
            .distinct()
            .toList();
    List<Lineage> latest =
        found.stream()
            .filter(one -> found.stream().noneMatch(other -> other.supersedes(one)))
            .toList();
    if (latest.size() > 1) {
      throw CommandException.failed(
          "the quorum was recovered on several nodes separately; stop all of them but one, and run this command again");
    }
    if (latest.isEmpty()) {
      throw CommandException.failed(
          "no controller of a recovered quorum responded (%s). Start the node on which 'tidemark quorum recover' ran, and list it in this node's controller.quorum.bootstrap.servers"
              .formatted(
                  peers.stream()
                      .map(peer ->
                          peer.address().text()
                              + ": "
                              + (peer.problem().isEmpty() ? "not recovered" : peer.problem()))
                      .collect(Collectors.joining("; "))));
    }
    return latest.get(0);
  }
}
