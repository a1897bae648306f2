package dev.tidemark.cli.broker;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.move.LiveCluster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.utils.Utils;

/** Finds brokers and voters by id or address. */
final class NodeNames {
  private NodeNames() {}

  /** An unknown id is reported and skipped, since an earlier run may have removed that node. */
  static Set<Integer> resolve(Admin admin, LiveCluster cluster, List<String> names)
      throws CommandException, InterruptedException {
    List<Node> nodes = new ArrayList<>(cluster.state().brokers());
    QuorumInfo quorum = AdminCommand.await(admin.describeMetadataQuorum().quorumInfo());
    quorum
        .nodes()
        .forEach((id, node) ->
            node.endpoints().forEach(one -> nodes.add(new Node(id, one.host(), one.port()))));
    Set<Integer> known = new HashSet<>(ClusterState.ids(nodes));
    quorum.voters().forEach(voter -> known.add(voter.replicaId()));
    cluster.model().partitions().forEach(one -> known.addAll(one.replicas()));
    Set<Integer> ids = new TreeSet<>();
    for (String name : names) {
      int id =
          name.matches("[0-9]{1,10}") && Long.parseLong(name) <= Integer.MAX_VALUE
              ? Integer.parseInt(name)
              : byAddress(nodes, name);
      if (known.contains(id)) {
        ids.add(id);
      } else {
        System.out.printf("The cluster has no node %s, so there is nothing to retire.%n", id);
      }
    }
    return ids;
  }

  private static int byAddress(List<Node> nodes, String name) throws CommandException {
    List<Integer> found =
        nodes.stream()
            .filter(one ->
                name.equalsIgnoreCase(one.host())
                    || name.equalsIgnoreCase(Utils.formatAddress(one.host(), one.port())))
            .map(Node::id)
            .distinct()
            .toList();
    if (found.size() != 1) {
      throw CommandException.failed(
          "%s at %s; give an id or address from 'tidemark broker list'"
              .formatted(found.isEmpty() ? "there is no node" : "there are several nodes", name));
    }
    return found.get(0);
  }
}
