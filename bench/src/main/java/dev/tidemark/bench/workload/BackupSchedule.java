package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.OfferedLoad;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Bucket;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Whether backups to a bucket keep up with steady writes, and how many requests each makes. */
final class BackupSchedule extends Workload {
  private static final int PARTITIONS = 50;
  private static final int BYTES_PER_SECOND = 10_000_000;
  private static final int VALUE_BYTES = 1_000;
  private static final int BATCH_RECORDS = 16;

  /** At a small scale, a run still needs some seconds. */
  private static final int MIN_INTERVAL_SECONDS = 12;

  /** What a run prints last. */
  private static final Pattern RUN =
      Pattern.compile("(?s)of which ([\\d,.]+) MB.*?next backup starts (?:now|in (\\d+) s)");

  BackupSchedule() {
    super(
        "backup-schedule",
        Subject.CHECKOUT,
        null,
        "Three new nodes get 10 MB/s in 50 partitions, while `backup --every 1m --keep 2` writes to"
            + " SeaweedFS on the same machine at its default rate. The rows are of the three runs"
            + " after the first, of which the last two delete a generation. SeaweedFS counts the"
            + " requests.");
  }

  @Override
  void run(Trial trial) throws Exception {
    int intervalSeconds = Math.max(MIN_INTERVAL_SECONDS, trial.sizing.count(60));
    int rounds = trial.sizing.rounds(3);
    Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES);
    cluster.start();
    Topic topic = cluster.topics().create(PARTITIONS);
    try (Bucket bucket = new Bucket(trial.rig)) {
      // The last run, too, must work beside the load.
      double seconds = (rounds + 0.75) * intervalSeconds;
      double bytesPerSecond = BYTES_PER_SECOND * Math.min(1, trial.sizing.scale());
      var load =
          new OfferedLoad(
              Batch.of(BATCH_RECORDS, VALUE_BYTES, "none"),
              PARTITIONS,
              bytesPerSecond / BATCH_RECORDS / VALUE_BYTES);
      var writes = Tasks.start(() -> load.write(topic, seconds));
      List<String> command = Backup.command(trial, cluster, bucket, "schedule");
      command.addAll(List.of("--every", intervalSeconds + "s", "--keep", "2"));
      Path output = trial.rig.newDirectory("output").resolve("backup");
      Process backup = trial.rig.start(command, output);
      try {
        MatchResult unusedFirst = awaitRun(backup, output, 0);
        for (int round = 1; round <= rounds; round++) {
          Map<String, Double> before = bucket.requests();
          MatchResult run = awaitRun(backup, output, round);
          int spareSeconds = run.group(2) == null ? 0 : Integer.parseInt(run.group(2));
          trial.record("Copied by a run, MB", Double.parseDouble(run.group(1).replace(",", "")));
          trial.record("Left of the interval after a run, s", spareSeconds);
          recordRequests(trial, before, bucket.requests());
        }
        long written = writes.get().acknowledged() * BATCH_RECORDS * VALUE_BYTES;
        trial.record("Written, MB/s", written / seconds / 1e6);
      } finally {
        backup.destroy();
        writes.cancel(true);
      }
    }
  }

  private static void recordRequests(
      Trial trial, Map<String, Double> before, Map<String, Double> after) {
    double total = 0;
    for (var type : after.entrySet()) {
      double count = type.getValue() - before.getOrDefault(type.getKey(), 0.0);
      trial.record("Requests of a run: " + type.getKey(), count);
      total += count;
    }
    trial.record("Requests of a run: all", total > 0 ? total : Double.NaN);
  }

  private static MatchResult awaitRun(Process backup, Path output, int index)
      throws IOException, InterruptedException {
    while (true) {
      String text = Files.readString(output);
      if (!backup.isAlive() || text.contains("tried again") || text.contains("not one instant")) {
        throw new IOException("A backup has failed: " + text);
      }
      List<MatchResult> runs = RUN.matcher(text).results().toList();
      if (runs.size() > index) {
        return runs.get(index);
      }
      Thread.sleep(100);
    }
  }
}
