package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Bucket;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Whether the memory of a backup to a bucket grows with the data. */
final class BackupMemory extends Workload {
  BackupMemory() {
    super(
        "backup-memory",
        Subject.CHECKOUT,
        null,
        "One new node with 1 GB and then 10 GB in 6 partitions. Each time, `backup --rate 0` copies"
            + " all of it to SeaweedFS on the same machine. It needs 22 GB of disk space.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.newCluster(ClusterSpec.ONE_NODE);
    cluster.start();
    Topic topic = cluster.topics().create(6);
    try (Bucket bucket = new Bucket(trial.rig)) {
      int filled = 0;
      for (int megabytes : List.of(trial.sizing.count(1_000), trial.sizing.count(10_000))) {
        WriteLoad.fill(topic, megabytes - filled);
        filled = megabytes;
        Path output = trial.rig.newDirectory("output").resolve("backup");
        List<String> command = Backup.command(trial, cluster, bucket, "mb-" + megabytes);
        long startNs = System.nanoTime();
        Process backup = trial.rig.start(BackupRate.unlimited(command), output);
        long peakBytes = Usage.peakRssBytes(backup);
        if (backup.exitValue() != 0) {
          throw new IOException("The backup has failed: " + Files.readString(output));
        }
        trial.record("Peak RSS for " + megabytes + " MB, MB", peakBytes / 1e6);
        trial.record("Backup of " + megabytes + " MB, s", Trial.secondsSince(startNs));
      }
    }
  }
}
