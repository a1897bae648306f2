package dev.tidemark.testkit;

import java.util.Set;

/** Resets a cluster to its initial nodes, without topics. */
record ClusterReset(
    TidemarkCluster cluster, ClusterNodes nodes, Disruptions disruptions, NodeLifecycle lifecycle) {
  void run() {
    cluster.run(
        () -> {
          disruptions.heal();
          disruptions.endHistories();
          lifecycle.startStopped();
        });
    int unusedId = cluster.activeController();
    cluster.run(
        () -> {
          Set<String> topics =
              nodes.any().topics(); // groups and transactions are stored in topics too
          if (!topics.isEmpty()) {
            nodes.any().deleteTopics(topics);
          }
          nodes.removeAddedBrokers();
          nodes.transactionalClients().clear();
        });
    for (Member broker : nodes.brokers()) {
      Set<String> unused =
          cluster.waitFor(
              () -> cluster.call(() -> cluster.node(broker.id()).topics()),
              Set::isEmpty,
              "the topics of broker " + broker.id());
      cluster.run(() -> cluster.node(broker.id()).dropLostTails());
    }
    cluster.run(disruptions::resetTime);
  }
}
