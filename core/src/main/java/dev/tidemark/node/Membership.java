package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ClusterConfig;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.membership.BrokerLifecycle;
import dev.tidemark.membership.LeaderLease;
import dev.tidemark.membership.RoutedChannel;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;

/** Wires a broker's session with the controller: its lifecycle and lease. Owned by shard 0. */
final class Membership {
  private final String clusterId;
  private final boolean standalone;
  private final ControllerAccess controller;
  private final LeaderLease lease;
  private final BrokerLifecycle lifecycle;

  Membership(
      BrokerConfig config,
      String clusterId,
      BrokerIncarnation incarnation,
      ControlPlane control,
      DataShards shards,
      Dialer dialer,
      BrokerLifecycle.Owner owner) {
    ClusterConfig cluster = config.cluster();
    this.clusterId = clusterId;
    this.standalone = cluster.isStandalone();
    MetadataView view = shards.view();
    Shard data = shards.first();

    this.controller = new ControllerAccess(config, control, shards, dialer, this::brokerEpoch);
    this.lease =
        cluster.leaderLease() && !standalone
            ? LeaderLease.needed(data.clock(), cluster.sessionTimeoutMs())
            : LeaderLease.notNeeded(data.clock());
    if (!cluster.isLeaseStrict()) {
      lease.setStrict(!ClusterFeatures.hasReplicaRounds(view.image()));
      view.addListener((delta, image) -> lease.setStrict(!ClusterFeatures.hasReplicaRounds(image)));
    }
    RoutedChannel heartbeats =
        new RoutedChannel(
            control.known(),
            controller.localCalls(),
            dialer,
            data,
            "broker-" + config.nodeId() + "-heartbeats");
    this.lifecycle =
        new BrokerLifecycle(
            incarnation,
            cluster.lifecycle(clusterId),
            heartbeats,
            control.known(),
            lease,
            view,
            data,
            owner);
    lifecycle.shardCount(shards::count);
    lifecycle.whenAcknowledged(response ->
        shards.clockSkew().onHeartbeat(response, view.image().cluster().brokers().size() > 1));
  }

  String clusterId() {
    return clusterId;
  }

  ControllerAccess controller() {
    return controller;
  }

  /** The broker epoch; -1 until the broker is registered. */
  long brokerEpoch() {
    return lifecycle.brokerEpoch();
  }

  /** The epoch for the clean shutdown marker; a standalone broker stores none. */
  long epochToStore() {
    return standalone ? BrokerEpochFiles.NO_EPOCH : brokerEpoch();
  }

  BrokerLifecycle lifecycle() {
    return lifecycle;
  }

  LeaderLease lease() {
    return lease;
  }
}
