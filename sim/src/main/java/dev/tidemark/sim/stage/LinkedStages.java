package dev.tidemark.sim.stage;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.SimulatedCluster;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Two stages with a link to each other. The topic starts writable in the east, and as its mirror in
 * the west.
 */
public final class LinkedStages {
  private static final String LINK = "causeway";

  public final ReplicaStage east;
  public final ReplicaStage west;

  /**
   * @param replicas the west's brokers are 1 to the highest of these
   * @param linkConfigs by their suffixes
   */
  public LinkedStages(ReplicaStage east, List<Integer> replicas, Map<String, String> linkConfigs)
      throws IOException {
    this.east = east;
    StagePlan original = east.plan();
    StagePlan plan =
        new StagePlan(
            original.seed(),
            Collections.nCopies(Collections.max(replicas), Map.of()),
            Map.of(),
            original.topic(),
            replicas,
            mirrorConfigs(east));
    this.west =
        new ReplicaStage(
            plan, east.cluster.second(), started -> link(started, 1, east.cluster, linkConfigs));
    link(east.cluster, east.anyBroker(), west.cluster, linkConfigs);
  }

  private static void link(
      SimulatedCluster from, int broker, SimulatedCluster to, Map<String, String> bySuffix) {
    from.addLinkFile(LINK, to);
    Map<String, String> configs =
        new TreeMap<>(Map.of(LinkConfig.key(LINK, LinkConfig.CLUSTER_ID), to.clusterId()));
    bySuffix.forEach((suffix, value) -> configs.put(LinkConfig.key(LINK, suffix), value));
    var request = AdminRequests.alterConfigs(ConfigResource.Type.BROKER, "", configs);
    var failures =
        AdminErrors.of(
            from.call(broker, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request, ApiMessage.class));
    if (!failures.isEmpty()) {
      throw new IllegalArgumentException("the link was not created: " + failures.get(0).message());
    }
  }

  /** The configs that make a topic of the other cluster a mirror of this stage's. */
  public static Map<String, String> mirrorConfigs(ReplicaStage source) {
    return linkOf(source)
        .mirrorConfigs(LINK, source.image().topics().getTopic(source.topic()).id());
  }

  public static TopicLink linkOf(ReplicaStage stage) {
    return LinkConfig.ofTopic(stage.image(), stage.topic());
  }

  public ReplicaStage otherThan(ReplicaStage stage) {
    return stage.equals(east) ? west : east;
  }

  /** Cuts or heals the network between the clusters. Frames wait while it is cut. */
  public void hold(boolean isHeld) {
    for (int one = 1; one <= east.brokers(); one++) {
      for (int other = 1; other <= west.brokers(); other++) {
        if (isHeld) {
          east.cluster.network.cut(east.host(one), west.host(other));
        } else {
          east.cluster.network.healOneWay(east.host(one), west.host(other));
          east.cluster.network.healOneWay(west.host(other), east.host(one));
        }
      }
    }
    east.settle();
  }

  /** Null unless a broker leads in the controller's epoch. */
  public static @Nullable PartitionLeader leader(ReplicaStage stage) {
    PartitionRegistration partition = stage.partition();
    return partition.hasLeader()
            && stage.replica(partition.leader) instanceof PartitionLeader leader
            && leader.leaderEpoch() == partition.leaderEpoch
        ? leader
        : null;
  }

  /** Null unless the stage's topic is a mirror with a leader. */
  public static @Nullable MirrorStatus status(ReplicaStage stage) {
    PartitionLeader leader = leader(stage);
    return leader == null
        ? null
        : requireNonNull(stage.node(leader.brokerId()).insight()).mirror(stage.topic(), 0);
  }

  public static MirrorPosition position(ReplicaStage stage) {
    return MirrorPosition.of(leader(stage), status(stage));
  }
}
