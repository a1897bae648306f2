package dev.tidemark.bench.workload;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.bench.load.PacedWriter;
import dev.tidemark.bench.load.RoundRobinWriter;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;

/** For how long a backup's cut delays commits, as the brokers report it and as a writer sees it. */
final class BackupCut extends Workload {
  private static final int PARTITIONS_PER_TOPIC = 1_000;
  private static final int LOAD_PER_SECOND = 2_000;
  private static final int ROUNDS = 6;

  /** The probe writes a record each millisecond, so a record's index is its time. */
  private static final int PROBES_PER_SECOND = 1_000;

  /** A cut is dated when it is requested. The brokers then probe their leaders, and hold. */
  private static final int WINDOW_MS = 1_000;

  /** Covers the records that were in flight at that time. */
  private static final int LEAD_MS = 100;

  private static final int PAUSE_SECONDS = 10;

  private static final Pattern HELD = Pattern.compile("held commits for ([\\d,.]+) ms");
  private static final Pattern GENERATION = Pattern.compile("verified generation (\\d+)");

  private final int standardCount;

  BackupCut(String name, int count) {
    super(
        name,
        Subject.CHECKOUT,
        null,
        String.format(
            Locale.ROOT,
            "Three new nodes with %,d partitions. %,d of them get %,d records of 1 KiB per second in"
                + " turn. A probe writes a record each millisecond, at another node in each round:"
                + " for %d s, and then during a backup on the same machine. Its longest latency"
                + " within %,d ms around the cut stands beside that in windows of this length"
                + " without a backup. The first backup has its own rows.",
            count,
            PARTITIONS_PER_TOPIC,
            LOAD_PER_SECOND,
            PAUSE_SECONDS,
            WINDOW_MS));
    this.standardCount = count;
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES);
    cluster.start();
    List<Topic> topics = new ArrayList<>();
    for (int left = trial.sizing.partitions(standardCount); left > 0; ) {
      topics.add(cluster.topics().create(Math.min(left, PARTITIONS_PER_TOPIC)));
      left -= PARTITIONS_PER_TOPIC;
    }
    List<Topic> probes = new ArrayList<>();
    for (int id = 1; id <= cluster.size(); id++) {
      probes.add(cluster.topics().create(1, id, Map.of()));
    }
    trial.rig.run("sync");
    Path directory = trial.rig.newDirectory("backup");
    var clients = cluster.clients().with("acks", "all").with("linger.ms", 5);
    AtomicBoolean isStopping = new AtomicBoolean();
    try (var writer = new RoundRobinWriter(clients::producer, topics.get(0))) {
      Future<?> load =
          Tasks.start(() -> {
            while (!isStopping.get()) {
              writer.pace(LOAD_PER_SECOND, 2);
            }
            return null;
          });
      try {
        Trial.sleep(trial.sizing.maxWarmUpSeconds(30));
        long before = writer.acknowledged();
        long startNs = System.nanoTime();
        for (int round = 0; round <= trial.sizing.rounds(ROUNDS); round++) {
          String row = round == 0 ? "First backup: " : "";
          measure(trial, cluster, probes.get(round % probes.size()), directory, row);
        }
        trial.record(
            "Load, records/s", (writer.acknowledged() - before) / Trial.secondsSince(startNs));
      } finally {
        isStopping.set(true);
        load.get();
      }
    }
  }

  private static void measure(Trial trial, Cluster cluster, Topic probe, Path directory, String row)
      throws Exception {
    double[] quietMs =
        PacedWriter.latenciesMs(
            probe,
            PROBES_PER_SECOND,
            () -> Trial.sleep(Math.max(2, trial.sizing.seconds(PAUSE_SECONDS))));
    Samples windows =
        new Samples(
            IntStream.range(0, quietMs.length / WINDOW_MS)
                .mapToDouble(i -> longest(quietMs, i * WINDOW_MS, (i + 1) * WINDOW_MS))
                .toArray());
    AtomicLong startMs = new AtomicLong();
    AtomicReference<String> output = new AtomicReference<>("");
    Callable<?> backup =
        () -> {
          startMs.set(System.currentTimeMillis());
          output.set(trial.rig.run(Backup.command(trial, cluster, directory.toString())));
          return null;
        };
    double[] duringMs = PacedWriter.latenciesMs(probe, PROBES_PER_SECOND, backup);
    String printed = String.valueOf(output.get());
    double heldMs = Double.parseDouble(find(HELD, printed).replace(",", ""));
    int cutAt = (int) (cutMs(directory, find(GENERATION, printed)) - startMs.get());

    trial.record(row + "Longest hold, as reported, ms", heldMs);
    trial.record(
        row + "Longest latency around the cut, ms",
        longest(duringMs, cutAt - LEAD_MS, cutAt - LEAD_MS + WINDOW_MS));
    trial.record(row + "Longest latency in the median window without, ms", windows.median());
    trial.record(row + "Longest latency in the worst window without, ms", windows.percentile(100));
    trial.record(
        row + "Longest latency during the whole backup, ms", longest(duringMs, 0, duringMs.length));
    trial.record(row + "Whole backup, s", (double) duringMs.length / PROBES_PER_SECOND);
  }

  private static double longest(double[] latenciesMs, int from, int to) {
    return Arrays.stream(latenciesMs, Math.max(0, from), Math.min(latenciesMs.length, to))
        .max()
        .orElse(Double.NaN);
  }

  private static String find(Pattern pattern, String output) throws IOException {
    Matcher match = pattern.matcher(output);
    if (!match.find()) {
      throw new IOException("The backup has made no cut: " + output);
    }
    return match.group(1);
  }

  private static long cutMs(Path directory, String generation) throws IOException {
    Path file = directory.resolve("generations").resolve(generation + ".json.gz");
    try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
      return new ObjectMapper().readTree(in).required("cutMs").asLong();
    }
  }
}
