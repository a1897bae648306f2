package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ClusterConfig;
import dev.tidemark.controller.BrokerIncarnation;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.membership.BrokerLifecycle;
import dev.tidemark.membership.LeaderLease;
import dev.tidemark.membership.PlannedHandovers;
import dev.tidemark.membership.RoutedChannel;
import dev.tidemark.metadata.MetadataView;

/**
 * Wires a broker's session with the controller: its lifecycle, lease and handovers. Owned by the
 * data shard.
 */
final class Membership {
  private final String clusterId;
  private final boolean standalone;
  private final ControllerAccess controller;
  private final LeaderLease lease;
  private final BrokerLifecycle life;
  private final PlannedHandovers handovers;
  private final MetadataView view;
  private final Shard data;

  Membership(
      BrokerConfig config,
      String clusterId,
      BrokerIncarnation incarnation,
      ControlSide control,
      DataShard dataShard,
      BrokerLifecycle.Owner owner) {
    ClusterConfig cluster = config.cluster();
    this.clusterId = clusterId;
    this.standalone = cluster.isAlone();
    this.view = dataShard.view();
    this.data = dataShard.shard();

    this.controller = new ControllerAccess(config, control, dataShard, this::brokerEpoch);
    this.lease =
        cluster.leaderLease() && !standalone
            ? LeaderLease.needed(data.clock(), cluster.sessionTimeoutMs())
            : LeaderLease.notNeeded(data.clock());
    RoutedChannel heartbeats =
        new RoutedChannel(
            control.known(),
            controller.here(),
            dataShard.controllerDialer(),
            data,
            "broker-" + config.nodeId() + "-heartbeats");
    this.life =
        new BrokerLifecycle(
            incarnation,
            cluster.lifecycle(clusterId),
            heartbeats,
            control.known(),
            lease,
            view,
            data,
            owner);
    this.handovers =
        new PlannedHandovers(
            config.nodeId(), view, data.timers(), cluster.maxSessionTimeoutMs(), life::beatNow);
    view.addListener(handovers);
    life.acknowledgeAtMost(handovers::maxAcknowledgedOffset);
  }

  String clusterId() {
    return clusterId;
  }

  ControllerAccess controller() {
    return controller;
  }

  /** The epoch of the registration; -1 before it. */
  long brokerEpoch() {
    return life.brokerEpoch();
  }

  /** The epoch for the clean shutdown marker; a standalone broker stores none. */
  long epochToStore() {
    return standalone ? BrokerEpochFiles.NO_EPOCH : brokerEpoch();
  }

  BrokerLifecycle life() {
    return life;
  }

  /** Keeps the controller informed of which replicas here can lead. */
  void watchReplicas(NodeStorage node, ShardStorage storage) {
    if (!standalone) { // otherwise no other replica could be elected
      life.offlineFolders(node::offlineDirectoryIds);
      life.replicaReports(storage::replicaReports);
      storage.logs().roles().deferFor(handovers);
    }
  }

  /** Whether this broker may serve as a leader. */
  LeaderLease lease() {
    return lease;
  }
}
