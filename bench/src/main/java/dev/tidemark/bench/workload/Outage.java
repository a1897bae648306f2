package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** How much longer a cluster takes to restart after a power outage if it has journals to replay. */
final class Outage extends Workload {
  private static final int PARTITIONS = 100;
  private static final int VALUE_BYTES = 1024;
  private static final long DEFAULT_JOURNAL_BYTES = 128L << 20;
  private static final int JOURNALS_WRITTEN = 3;

  /**
   * Tidemark treats a log directory on another mount as one that has lost its page cache, just as
   * after a reboot. In a new mount namespace, every mount has a new id.
   */
  private static final List<String> NEW_MOUNTS = List.of("unshare", "--mount");

  /** What a node logged about its journals, summed over them. */
  record Replay(long bytes, long millis) {
    private static final Pattern LINE =
        Pattern.compile(
            "Replayed (\\d+) bytes of the journal into \\d+ partitions of .* in (\\d+) ms");

    static Replay parse(String log) {
      long bytes = 0;
      long millis = 0;
      for (Matcher line = LINE.matcher(log); line.find(); ) {
        bytes += Long.parseLong(line.group(1));
        millis += Long.parseLong(line.group(2));
      }
      return new Replay(bytes, millis);
    }
  }

  Outage() {
    super(
        "outage",
        Subject.TIDEMARK,
        null,
        """
        Three new nodes get `kill -9` at once and under load, when a topic of 100 partitions has
        acknowledged three times the journal's size. Their files are written back and evicted from
        the page cache, so a replay reads from the disk but finds no segment short of records. The
        nodes restart on new mounts, which they treat as a reboot. The time runs until every
        partition acknowledges a write. A topic that syncs and one that does not take turns.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    List<String> wrapper = rebootWrapper(trial);
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      double synced = restartSeconds(trial, true, wrapper);
      double unsynced = restartSeconds(trial, false, wrapper);
      trial.record(Rows.OUTAGE_DIFFERENCE, synced - unsynced);
    }
  }

  private static List<String> rebootWrapper(Trial trial) throws InterruptedException {
    try {
      trial.rig.run(Stream.concat(NEW_MOUNTS.stream(), Stream.of("true")).toList());
      return NEW_MOUNTS;
    } catch (IOException e) {
      trial.note("The nodes saw **no reboot**, because `unshare --mount` failed; run as root.");
      return List.of();
    }
  }

  private static double restartSeconds(Trial trial, boolean syncs, List<String> wrapper)
      throws Exception {
    try (Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES)) {
      cluster.start();
      Topic topic = cluster.topics().create(PARTITIONS, 1, Syncing.configs(syncs));
      Batch batch = Batch.of(126, VALUE_BYTES, "none");
      long records =
          Streams.produceUntilOutage(topic, batch, records(trial.sizing), cluster::killAll);
      trial.rig.run("sync"); // dirty pages cannot be evicted
      for (int id = 1; id <= cluster.size(); id++) {
        trial.rig.evict(cluster.logDirectory(id), "*");
      }
      long startNs = System.nanoTime();
      for (int id = 1; id <= cluster.size(); id++) {
        cluster.launch(id, wrapper);
      }
      cluster.topics().writeToEach(topic.partitions(), 1, 0);
      double seconds = Trial.secondsSince(startNs);
      String name = "Restart, " + Rows.syncing(syncs);
      trial.record(name + ", s", seconds);
      trial.record(name + ", read from disk, MB", cluster.usage().diskReadBytes() / 1e6);
      recordReplays(trial, cluster, name);
      cluster.topics().requireRecords(topic, records + 2L * PARTITIONS);
      return seconds;
    }
  }

  private static long records(Sizing sizing) {
    long configured = Long.parseLong(sizing.config().getOrDefault("tidemark.journal.bytes", "0"));
    long journalBytes = configured > 0 ? configured : DEFAULT_JOURNAL_BYTES;
    return sizing.count(Math.toIntExact(JOURNALS_WRITTEN * journalBytes / VALUE_BYTES));
  }

  private static void recordReplays(Trial trial, Cluster cluster, String name) throws IOException {
    for (int id = 1; id <= cluster.size(); id++) {
      Replay replay = Replay.parse(cluster.output(id));
      if (replay.bytes > 0) {
        trial.record(name + ", a node's replay, MB", replay.bytes / 1e6);
        trial.record(name + ", a node's replay, ms", (double) replay.millis);
      }
    }
  }
}
