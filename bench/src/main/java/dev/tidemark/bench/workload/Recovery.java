package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;

/** How long a node takes to recover its logs after a crash. */
final class Recovery extends Workload {
  Recovery() {
    super(
        "recovery",
        Subject.ANY_BROKER,
        null,
        """
        One new node gets `kill -9` right after it has acknowledged 1 GB in 6 partitions. The time
        runs from its restart until every partition acknowledges a write. For Kafka, that
        includes the wait for its previous broker session to expire.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    for (int round = 0; round < trial.sizing.rounds(1); round++) {
      try (Cluster cluster = trial.newCluster(ClusterSpec.ONE_NODE)) {
        cluster.start();
        Topic topic = cluster.topics().create(6);
        long records = WriteLoad.fill(topic, trial.sizing.count(1_000));
        cluster.kill(1);
        long startNs = System.nanoTime();
        cluster.launch(1);
        cluster.topics().writeToEach(topic.partitions(), 1, 0);
        trial.record("Recovery after `kill -9`, s", Trial.secondsSince(startNs));
        cluster.topics().requireRecords(topic, records + 2L * topic.leaders().size());
      }
    }
  }
}
