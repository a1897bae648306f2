package dev.tidemark.sim.fault;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.Replicas;

/**
 * A fault that the cluster has to work around, because it lasts until liveness has been checked.
 *
 * @param suspects the affected brokers, one of which the cluster may have to do without
 * @param losesAll whether it has to do without all suspects
 * @param undo ends the fault, so that the final checks can compare all replicas
 */
public record LastingFault(
    String description, List<Integer> suspects, boolean losesAll, Runnable undo) {
  private static final int MAX_RESTART_MS = 1_000;
  private static final int MIN_CALM_MS = 1_500;
  private static final int MAX_SECOND_FAULT_MS = 3_000;

  /** Less than the shortest session minus its heartbeat interval. */
  private static final int HARMLESS_FREEZE_MS = 2_000;

  private LastingFault(String description, List<Integer> suspects, Runnable undo) {
    this(description, suspects, false, undo);
  }

  static LastingFault inject(
      FaultContext context,
      CommittedState committed,
      List<ClusterNode> brokers,
      boolean syncs,
      Consumer<String> addDetail) {
    ClusterNode victim = brokers.get(0);
    LastingFault fault =
        switch (context.randomness.nextInt(5)) {
          case 0 -> deadNode(context, victim, syncs);
          case 1 -> unreadableReplicas(context, victim);
          case 2 -> stalledMetadata(victim);
          case 3 -> cutOffTwo(context, brokers);
          default -> firewallOrCut(context, brokers);
        };
    addDetail.accept(fault.description);
    if (context.randomness.chance(60)) {
      context.after(
          MIN_CALM_MS + context.randomness.nextInt(MAX_SECOND_FAULT_MS),
          "a second fault",
          () -> addDetail.accept(secondFault(context, committed, brokers.get(1), syncs)));
    }
    return fault;
  }

  /**
   * Injects a fault that loses no data and ends before liveness is checked. Returns its
   * description.
   */
  private static String secondFault(
      FaultContext context, CommittedState committed, ClusterNode node, boolean syncs) {
    int durationMs = 1 + context.randomness.nextInt(MAX_SECOND_FAULT_MS);
    List<FaultKind> kinds =
        new ArrayList<>(List.of(FaultKind.KILL, FaultKind.FREEZE, FaultKind.ELECT));
    if (syncs) {
      kinds.add(FaultKind.POWER_LOSS);
    }
    if (node.logDirectories().size() > 1) {
      kinds.add(FaultKind.MOVE_LOG_DIR);
    }
    ProcessFaults processes = new ProcessFaults(context, () -> {});
    FaultKind kind = context.pick(kinds);
    if (kind == FaultKind.FREEZE && durationMs > HARMLESS_FREEZE_MS) {
      committed.allowFencing(node);
    }
    switch (kind) {
      case KILL -> processes.kill(List.of(node), durationMs);
      case FREEZE -> processes.freeze(node, durationMs);
      case POWER_LOSS -> processes.powerLoss(List.of(node), durationMs);
      case MOVE_LOG_DIR -> new AdminOperations(context).moveLogDir(List.of(node));
      default -> new AdminOperations(context).elect();
    }
    return "then %s of %s".formatted(kind.word(), node.host());
  }

  private static LastingFault stalledMetadata(ClusterNode victim) {
    victim.stallMetadata(true);
    return new LastingFault(
        victim.host() + " applies no metadata",
        List.of(victim.id()),
        () -> victim.stallMetadata(false));
  }

  /**
   * Cuts two nodes off from the rest. If the remaining nodes could not operate without them, cuts
   * only links of a single broker instead.
   */
  private static LastingFault cutOffTwo(FaultContext context, List<ClusterNode> brokers) {
    for (ClusterNode second : context.shuffled()) {
      List<ClusterNode> two = List.of(brokers.get(0), second);
      List<ClusterNode> rest =
          context.cluster.all().stream().filter(one -> !two.contains(one)).toList();
      if (second != brokers.get(0) && canOperateWithout(context, two, rest)) {
        VirtualNetwork network = context.cluster.network;
        two.forEach(one -> rest.forEach(other -> network.cut(one.host(), other.host())));
        return new LastingFault(
            two.stream().map(ClusterNode::host).toList() + " are cut from the rest",
            two.stream().map(ClusterNode::id).toList(),
            true,
            network::heal);
      }
    }
    return cutLinks(context, brokers);
  }

  /**
   * Whether the remaining nodes have a majority of the voters, and enough replicas of each
   * partition to elect a leader and to commit.
   */
  private static boolean canOperateWithout(
      FaultContext context, List<ClusterNode> two, List<ClusterNode> rest) {
    if (rest.stream().filter(ClusterNode::isVoter).count()
        <= two.stream().filter(ClusterNode::isVoter).count()) {
      return false;
    }
    if (!two.stream().allMatch(ClusterNode::isBroker)) {
      return true;
    }
    MetadataImage image = requireNonNull(rest.get(0).insight()).committed();
    Map<String, String> configs =
        image
            .configs()
            .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, context.topic));
    int needed =
        Math.max(
            Integer.parseInt(configs.getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "2")),
            Integer.parseInt(configs.getOrDefault(CommitConfig.SLACK, "0")) + 1);
    return image.topics().getTopic(context.topic).partitions().values().stream()
        .allMatch(state ->
            rest.stream().filter(one -> Replicas.contains(state.replicas, one.id())).count()
                >= needed);
  }

  /**
   * Cuts the victim's power. If topics sync, the other nodes lose power too, and restart with their
   * files intact.
   */
  private static LastingFault deadNode(FaultContext context, ClusterNode victim, boolean syncs) {
    victim.powerLoss();
    for (ClusterNode node : context.cluster.all()) {
      if (syncs && node != victim) {
        node.machine().disk().writeBack();
        node.powerLoss();
        restart(context, node);
      }
    }
    return new LastingFault(victim.host() + " is dead", List.of(victim.id()), victim::start);
  }

  /**
   * Makes the victim's replicas unreadable. All nodes restart, so that the victim may be eligible
   * for election when it fails to open its logs.
   */
  private static LastingFault unreadableReplicas(FaultContext context, ClusterNode victim) {
    for (ClusterNode node : context.cluster.all()) {
      node.kill();
      restart(context, node);
    }
    List<String> paths =
        IntStream.range(0, context.partitions)
            .mapToObj(partition -> victim.directoryOf(context.topic + "-" + partition).path())
            .toList();
    victim
        .machine()
        .denyAccess(path -> paths.stream().anyMatch(one -> (path + "/").startsWith(one + "/")));
    return new LastingFault(
        victim.host() + " cannot open its replicas",
        List.of(victim.id()),
        () -> victim.machine().denyAccess(path -> false));
  }

  private static void restart(FaultContext context, ClusterNode node) {
    context.after(context.randomness.nextInt(MAX_RESTART_MS), "start again", node::start);
  }

  /** A firewall needs another voter, since a controller without one takes it for a crash. */
  private static LastingFault firewallOrCut(FaultContext context, List<ClusterNode> brokers) {
    ClusterNode victim = brokers.get(0);
    List<ClusterNode> voters =
        context.cluster.all().stream().filter(one -> one.isVoter() && one != victim).toList();
    ClusterNode active = voters.stream().filter(ClusterNode::leadsQuorum).findAny().orElse(null);
    if (active == null || voters.size() < 2 || !context.cluster.randomness("firewall").chance(40)) {
      return cutLinks(context, brokers);
    }
    context.cluster.network.refuse(active.host(), victim.host());
    return new LastingFault(
        victim.host() + " refuses the connections of " + active.host(),
        List.of(victim.id(), active.id()),
        context.cluster.network::heal);
  }

  private static LastingFault cutLinks(FaultContext context, List<ClusterNode> brokers) {
    ClusterNode victim = brokers.get(0);
    List<ClusterNode> peers = brokers.subList(1, victim.isVoter() ? 2 : brokers.size());
    VirtualNetwork network = context.cluster.network;
    List<String> hosts = peers.stream().map(ClusterNode::host).toList();
    hosts.forEach(peer -> network.cut(victim.host(), peer));
    return new LastingFault(
        victim.host() + " is cut from " + hosts,
        peers.size() == 1 ? List.of(victim.id(), peers.get(0).id()) : List.of(victim.id()),
        network::heal);
  }
}
