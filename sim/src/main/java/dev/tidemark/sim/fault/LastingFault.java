package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A fault that the cluster has to work around, because it stays until liveness has been judged.
 *
 * @param suspects the cluster may have to do without one of these brokers
 * @param undo ends it, so that the final checks can compare all replicas
 */
public record LastingFault(String description, List<Integer> suspects, Runnable undo) {
  private static final int MAX_RESTART_MS = 1_000;

  static LastingFault begin(FaultStage stage, List<ClusterNode> brokers, boolean syncs) {
    ClusterNode victim = brokers.get(0);
    return switch (stage.randomness.nextInt(3)) {
      case 0 -> deadNode(stage, victim, syncs);
      case 1 -> unreadableReplicas(stage, victim);
      default -> cutLinks(stage, victim, brokers.subList(1, victim.isVoter() ? 2 : brokers.size()));
    };
  }

  /** Where topics sync, it dies in an outage that leaves the files of the others intact. */
  private static LastingFault deadNode(FaultStage stage, ClusterNode victim, boolean syncs) {
    victim.powerLoss();
    for (ClusterNode node : stage.cluster.all()) {
      if (syncs && node != victim) {
        node.machine().disk().writeBack();
        node.powerLoss();
        restart(stage, node);
      }
    }
    return new LastingFault(victim.host() + " is dead", List.of(victim.id()), victim::start);
  }

  /** All nodes restart, so that the victim can be eligible when it fails to open its logs. */
  private static LastingFault unreadableReplicas(FaultStage stage, ClusterNode victim) {
    for (ClusterNode node : stage.cluster.all()) {
      node.kill();
      restart(stage, node);
    }
    List<String> paths =
        IntStream.range(0, stage.partitions)
            .mapToObj(partition -> victim.directoryOf(stage.topic + "-" + partition).path())
            .toList();
    victim
        .machine()
        .denyAccess(path -> paths.stream().anyMatch(one -> (path + "/").startsWith(one + "/")));
    return new LastingFault(
        victim.host() + " cannot open its replicas",
        List.of(victim.id()),
        () -> victim.machine().denyAccess(path -> false));
  }

  private static void restart(FaultStage stage, ClusterNode node) {
    stage.after(stage.randomness.nextInt(MAX_RESTART_MS), "start again", node::start);
  }

  private static LastingFault cutLinks(
      FaultStage stage, ClusterNode victim, List<ClusterNode> peers) {
    VirtualNetwork network = stage.cluster.network;
    List<String> hosts = peers.stream().map(ClusterNode::host).toList();
    hosts.forEach(peer -> network.cut(victim.host(), peer));
    return new LastingFault(
        victim.host() + " is cut from " + hosts,
        peers.size() == 1 ? List.of(victim.id(), peers.get(0).id()) : List.of(victim.id()),
        network::heal);
  }
}
