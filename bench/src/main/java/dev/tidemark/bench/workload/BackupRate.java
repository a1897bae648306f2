package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Bucket;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Rig;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** How fast a backup without a rate limit fills a bucket, beside {@code rclone}. */
final class BackupRate extends Workload {
  BackupRate() {
    super(
        "backup-rate",
        Subject.CHECKOUT,
        null,
        "One new node with 2 GB in 6 partitions, and SeaweedFS on the same machine. `backup --rate"
            + " 0` alternates with `rclone copy` of the files that a backup to a directory has."
            + " Both are timed from their start to their exit, and read from the page cache.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.newCluster(ClusterSpec.ONE_NODE);
    cluster.start();
    WriteLoad.fill(cluster.topics().create(6), trial.sizing.count(2_000));
    Path files = trial.rig.newDirectory("backup");
    trial.rig.run(unlimited(Backup.command(trial, cluster, files.toString())));
    double megabytes = Backup.bytesIn(List.of(files), "") / 1e6;
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      try (Bucket bucket = new Bucket(trial.rig)) {
        List<String> backup = unlimited(Backup.command(trial, cluster, bucket, "backup"));
        double ours = megabytes / seconds(trial, () -> trial.rig.run(backup));
        Callable<?> rclone =
            () -> {
              bucket.upload(files, "rclone");
              return null;
            };
        double theirs = megabytes / seconds(trial, rclone);
        trial.record("backup, MB/s", ours);
        trial.record("rclone, MB/s", theirs);
        trial.record("backup / rclone", ours / theirs);
      }
    }
    Rig.delete(files);
  }

  static List<String> unlimited(List<String> backup) {
    return Stream.concat(backup.stream(), Stream.of("--rate", "0")).toList();
  }

  private static double seconds(Trial trial, Callable<?> copy) throws Exception {
    trial.rig.run("sync");
    long startNs = System.nanoTime();
    copy.call();
    return Trial.secondsSince(startNs);
  }
}
