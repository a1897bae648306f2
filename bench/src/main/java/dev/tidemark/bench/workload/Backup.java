package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.PacedWriter;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Bucket;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Rig;
import dev.tidemark.bench.rig.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** How much an online backup delays a small writer, and what a second one copies. */
final class Backup extends Workload {
  Backup() {
    super(
        "backup",
        Subject.CHECKOUT,
        ClusterSpec.THREE_NODES,
        "Three nodes. "
            + Latency.WRITER
            + ": for 20 s, and then while `backup` copies 1 GB at its default rate, on the same machine."
            + " A second backup follows 100 MB of new records.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    WriteLoad.UNBATCHED.warmUp(trial, cluster, WriteLoad.UNBATCHED.title());
    trial.deleteLeftovers();
    Topic history = cluster.topics().create(6);
    Topic paced = cluster.topics().create(1);
    WriteLoad.fill(history, trial.sizing.count(1_000));
    trial.rig.run("sync");
    Path directory = trial.rig.newDirectory("backup");
    double unusedWarmUp = p99Ms(paced, () -> trial.observe(cluster, 10));
    trial.record("Write latency p99 before, ms", p99Ms(paced, () -> trial.observe(cluster, 20)));
    long logBytes = logBytes(cluster, history) + logBytes(cluster, paced);
    trial.record(
        "Write latency p99 during the backup, ms",
        p99Ms(paced, () -> backUp(trial, directory, "First backup, s")));

    long firstBytes = bytesIn(List.of(directory), "");
    WriteLoad.fill(history, trial.sizing.count(100));
    trial.record(
        "New in the logs, MB",
        (logBytes(cluster, history) + logBytes(cluster, paced) - logBytes) / 1e6);
    backUp(trial, directory, "Second backup, s");
    trial.record(
        "Added by the second backup, MB", (bytesIn(List.of(directory), "") - firstBytes) / 1e6);
    Rig.delete(directory);
    cluster.topics().delete(paced);
    cluster.topics().purge(history);
  }

  private static double p99Ms(Topic topic, Callable<?> meanwhile) throws Exception {
    return new Samples(PacedWriter.latenciesMs(topic, Latency.RECORDS_PER_SECOND, meanwhile))
        .percentile(99);
  }

  private static String backUp(Trial trial, Path directory, String row) throws Exception {
    long startNs = System.nanoTime();
    String output = trial.rig.run(command(trial, trial.cluster(), directory.toString()));
    trial.record(row, Trial.secondsSince(startNs));
    return output;
  }

  static List<String> command(Trial trial, Cluster cluster, String target) {
    return List.of(
        ((Tidemark) trial.product()).launcher(),
        "backup",
        "--to",
        target,
        "--bootstrap-server",
        "127.0.0.1:" + cluster.node(1).clientPort());
  }

  /** The caller may add options. */
  static List<String> command(Trial trial, Cluster cluster, Bucket bucket, String prefix) {
    List<String> command = new ArrayList<>(bucket.environment());
    command.addAll(command(trial, cluster, bucket.url(prefix)));
    return command;
  }

  private static long logBytes(Cluster cluster, Topic topic) throws IOException {
    return bytesIn(cluster.directories(topic), ".log") / cluster.size();
  }

  static long bytesIn(List<Path> directories, String suffix) throws IOException {
    long bytes = 0;
    for (Path directory : directories) {
      try (Stream<Path> files = Files.walk(directory)) {
        bytes +=
            files
                .filter(file -> file.toString().endsWith(suffix))
                .mapToLong(file -> file.toFile().length())
                .sum();
      }
    }
    return bytes;
  }
}
