package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import org.apache.kafka.metadata.PartitionRegistration;

/** Power cuts for the epilogues that have one partition on all nodes. */
record PowerCuts(SimulatedCluster cluster, String topic) {
  /** Returns once the node is in the ISR again. */
  void cutAndRejoin(int id) {
    int nodes = cluster.all().size();
    int witness = id % nodes + 1;
    cluster.node(id).powerLoss();
    cluster.await("a smaller ISR", () -> stateAt(witness).isr.length < nodes);
    cluster.node(id).start();
    cluster.awaitReady();
    cluster.await(
        "a full ISR",
        () -> cluster.all().stream().allMatch(node -> stateAt(node.id()).isr.length == nodes));
  }

  PartitionRegistration stateAt(int id) {
    var topics = requireNonNull(cluster.node(id).insight()).committed().topics();
    return requireNonNull(topics.getTopic(topic).partitions().get(0));
  }
}
