package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Resets a cluster to its initial nodes and topics. */
record ClusterReset(
    TidemarkCluster cluster, ClusterNodes nodes, Disruptions disruptions, NodeLifecycle lifecycle) {
  /** Clients that must not run across a reset. */
  interface Clients {
    /** Stops them, and returns the action that starts them again. */
    Runnable pause();
  }

  void run(List<Clients> clients) {
    cluster.run(() -> {
      disruptions.heal();
      disruptions.endHistories();
      lifecycle.startStopped();
    });
    int unusedId = cluster.activeController();
    List<Runnable> resumes = clients.stream().map(Clients::pause).toList();
    // Other clients' requests wait, since they would create their topics again at once.
    nodes.brokers().forEach(broker -> cluster.linkToClients(broker.id()).cut());
    try {
      clear();
      cluster.createInitialTopics();
    } finally {
      cluster.heal();
      resumes.forEach(Runnable::run);
    }
  }

  private void clear() {
    cluster.run(() -> {
      deleteTopics(nodes.any());
      nodes.removeAddedBrokers();
      nodes.transactionalClients().clear();
    });
    for (Member broker : nodes.brokers()) {
      Set<String> _ =
          cluster.waitFor(
              () -> cluster.call(() -> deleteTopics(cluster.node(broker.id()))),
              Set::isEmpty,
              "the topics of broker " + broker.id());
      cluster.run(() -> cluster.node(broker.id()).dropLostTails());
    }
    cluster.run(disruptions::resetTime);
  }

  /**
   * Returns the node's topics, which include groups and transactions. One may appear late or a
   * second time, if its creation was under way.
   */
  private Set<String> deleteTopics(EngineNode node) throws IOException, InterruptedException {
    Set<String> topics = new HashSet<>(node.topics());
    if (nodes.registry() != null) {
      topics.remove("_schemas"); // serializers cache its ids
    }
    if (!topics.isEmpty()) {
      node.deleteTopics(topics);
    }
    return topics;
  }
}
