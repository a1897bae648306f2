package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;
import java.io.IOException;
import java.nio.file.Path;

/** How much readers of old data delay a small writer. */
final class ColdReads extends Workload {
  ColdReads() {
    super(
        "cold-reads",
        Subject.ANY_BROKER,
        ClusterSpec.ONE_NODE,
        "One node. "
            + Latency.WRITER
            + ". Meanwhile four readers fetch 1.5 GB repeatedly for 10 s. The data is evicted"
            + " from the page cache before each pass.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    Topic history = cluster.topics().create(4);
    WriteLoad.fill(history, trial.sizing.count(1_500));
    trial.rig.run("sync"); // dirty pages cannot be evicted
    Streams.readAll(history); // warms up the fetch path
    Latency.measure(trial, () -> readCold(trial, history));
    cluster.topics().purge(history);
  }

  private static long readCold(Trial trial, Topic history) throws Exception {
    Usage before = trial.cluster().usage();
    long bytes = 0;
    double seconds = 0;
    while (seconds < trial.sizing.seconds(10)) {
      evict(trial, history);
      long startNs = System.nanoTime();
      bytes += Streams.readAll(history);
      seconds += Trial.secondsSince(startNs);
    }
    long fromDisk = trial.cluster().usage().since(before).diskReadBytes();
    if (fromDisk < bytes / 2) {
      throw new IOException(
          "Only %d of %d bytes came from a disk; set BENCH_HOME to a directory on one"
              .formatted(fromDisk, bytes));
    }
    trial.record("Cold reads, MB/s", bytes / seconds / 1e6);
    return bytes;
  }

  private static void evict(Trial trial, Topic topic) throws Exception {
    for (Path directory : trial.cluster().directories(topic)) {
      trial.rig.evict(directory, "*.log");
    }
  }
}
