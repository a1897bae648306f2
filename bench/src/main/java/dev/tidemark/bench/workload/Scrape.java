package dev.tidemark.bench.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;

/** What a Prometheus scrape costs. */
final class Scrape extends Workload {
  Scrape() {
    super(
        "scrape",
        Subject.TIDEMARK,
        ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.HTTP),
        "Three nodes with 2,000 partitions. One node's `/metrics` is fetched 15 times.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    int partitions = trial.sizing.count(2_000);
    Topic topic = cluster.topics().create(partitions);
    URL url = URI.create("http://127.0.0.1:" + cluster.node(1).httpPort() + "/metrics").toURL();
    trial.observe(cluster, 3);
    for (int round = 0; round < trial.sizing.rounds(15); round++) {
      long startNs = System.nanoTime();
      byte[] body;
      try (InputStream in = url.openConnection(Proxy.NO_PROXY).getInputStream()) {
        body = in.readAllBytes();
      }
      trial.record("Scrape, ms", Trial.secondsSince(startNs) * 1000);
      long listed =
          new String(body, UTF_8)
              .lines()
              .filter(line -> line.startsWith("tidemark_partition_high_watermark"))
              .filter(line -> line.contains('"' + topic.name() + '"'))
              .count();
      if (listed != partitions) {
        throw new IOException("The scrape lists " + listed + " of " + partitions + " partitions");
      }
      trial.observe(cluster, 0.2);
    }
    cluster.topics().delete(topic);
  }
}
