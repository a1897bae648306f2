package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;

/** How long {@code tidemark apply} takes for a large file. The same command changes Kafka. */
final class Apply extends Workload {

  Apply() {
    super(
        "apply",
        Subject.ANY_BROKER,
        null,
        """
        Three new nodes with an authorizer get 1,000 topics of three partitions and 5,000 ACLs from
        a file. Each run of the command is timed from its start to its exit.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    String launcher = Tidemark.of(trial.rig, trial.checkout.release(trial.rig)).launcher();
    StringBuilder text = new StringBuilder("topics:\n");
    IntStream.range(0, trial.sizing.count(1_000))
        .forEach(i ->
            text.append(
                "  app-%d: {partitions: 3, replication-factor: 3, configs: {retention.ms: 86400000}}\n"
                    .formatted(i)));
    text.append("acls:\n");
    IntStream.range(0, trial.sizing.count(5_000))
        .forEach(i ->
            text.append(
                "  - {principal: 'User:user-%d', group: group-%d, operations: read}\n"
                    .formatted(i % 100, i)));
    Path file = Files.writeString(trial.rig.newDirectory("apply").resolve("cluster.yaml"), text);
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      try (Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES.with(Acls.AUTHORIZER))) {
        cluster.start();
        String server = "127.0.0.1:" + cluster.node(1).clientPort();
        long startNs = System.nanoTime();
        trial.rig.run(launcher, "apply", file.toString(), "-b", server);
        trial.record("First run, s", Trial.secondsSince(startNs));
        startNs = System.nanoTime();
        String second = trial.rig.run(launcher, "apply", file.toString(), "-b", server);
        trial.record("Second run, which changes nothing, s", Trial.secondsSince(startNs));
        if (!second.contains("There is nothing to change.")) {
          throw new IOException("The second run made changes: " + second.lines().limit(3).toList());
        }
      }
    }
  }
}
