package dev.tidemark.cli.quorum;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.quorum.PeerSurvey.Peer;
import dev.tidemark.config.ClusterConfig;
import dev.tidemark.controller.QuorumRecovery;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.quorum.ExclusionMarker;
import dev.tidemark.quorum.MetadataReplacement;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.StoredMetadata;
import dev.tidemark.server.node.LocalVoter;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import picocli.CommandLine.Command;

/** {@code tidemark quorum recover}. */
@Command(
    name = "recover",
    description =
        "Makes this stopped node the only voter, after a majority of the voters is lost for good. First prints what may be lost.")
final class QuorumRecoverCommand extends StoppedNodeCommand {
  /** An active controller appends a record for the brokers' heartbeats more often than this. */
  private static final long PROGRESS_WAIT_MS = 2_500;

  @Override
  void run(Local node, PeerSurvey survey)
      throws IOException, CommandException, InterruptedException {
    LocalVoter local = LocalVoter.read(node.properties());
    var self =
        new QuorumVoter(
            local.nodeId(), local.directoryId(), new QuorumAddress(local.host(), local.port()));
    ClusterConfig cluster = node.config().cluster();
    var stored =
        StoredMetadata.read(node.metadataLogDir(), local.listenerName(), cluster.staticVoters());
    QuorumRecovery recovery = new QuorumRecovery(stored);
    if (recovery.image().features().metadataVersion().isEmpty()) {
      throw CommandException.failed(
          "%s has no metadata to recover from; use another survivor, or restore a backup"
              .formatted(node.metadataLogDir().path()));
    }
    var controllers = controllers(self, stored, node.bootstrapServers());
    var brokers = brokers(self, recovery.image(), cluster);
    List<Peer> peers = survey.ask(controllers, brokers);
    var checks = new RecoveryChecks(self, stored, peers);
    var report = new RecoveryReport(node, recovery.image(), checks);
    if (stored.lineage().isRecovered()
        && stored.damage() == null
        && stored.voters().equals(List.of(self))) {
      System.out.printf(
          "Node %d is the only voter of a recovered quorum already.%n", self.nodeId());
      report.printNextSteps();
      return;
    }
    report.printNodes();
    checks.requireLost();
    if (peers.stream().anyMatch(Peer::isRunning)) {
      Thread.sleep(PROGRESS_WAIT_MS);
      checks.requireNoProgress(survey.ask(controllers, brokers));
    }
    report.printLosses();
    if (ExclusionMarker.read(node.metadataLogDir()).isPresent()) {
      System.out.println(
          "This node was shut out of a cluster that went on without it. Recover here only if all nodes of that cluster are gone for good.");
    }
    requireConfirmation();
    MetadataReplacement.recover(
        node.metadataLogDir(),
        recovery.start(self, local.listenerName(), Uuid.randomUuid()),
        System.currentTimeMillis());
    System.out.printf("%nNode %d is now the only voter.%n", self.nodeId());
    report.printNextSteps();
  }

  private static Map<QuorumAddress, Integer> controllers(
      QuorumVoter self, StoredMetadata stored, List<QuorumAddress> bootstrapServers) {
    Map<QuorumAddress, Integer> ids = new LinkedHashMap<>();
    for (QuorumVoter voter : stored.voters()) {
      if (voter.address() != null && voter.nodeId() != self.nodeId()) {
        ids.put(voter.address(), voter.nodeId());
      }
    }
    bootstrapServers.forEach(address -> ids.putIfAbsent(address, -1));
    ids.remove(self.address());
    return ids;
  }

  private static Map<QuorumAddress, Integer> brokers(
      QuorumVoter self, MetadataImage image, ClusterConfig cluster) {
    Map<QuorumAddress, Integer> ids = new LinkedHashMap<>();
    for (BrokerRegistration broker : new TreeMap<>(image.cluster().brokers()).values()) {
      Node at = InterBrokerListener.of(broker, cluster.interBrokerListener());
      if (at != null && broker.id() != self.nodeId()) {
        ids.put(new QuorumAddress(at.host(), at.port()), broker.id());
      }
    }
    return ids;
  }
}
