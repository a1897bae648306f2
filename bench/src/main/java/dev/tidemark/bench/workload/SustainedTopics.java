package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.OfferedLoad;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.Usage;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Future;

/** A topic that is written to under retention, and one whose old records are read from the disk. */
final class SustainedTopics {
  static final String METHOD =
      """
      24 connections send requests of 16 records of 1,000 B to three partitions on a fixed schedule,
      each timed from when it was due. Segments have the default size, and begin between a fifth and
      seven eighths full. Retention deletes each soon after it rolls. One consumer reads another
      topic at 20 MB/s, which is evicted from the page cache before each pass.
      """;

  private static final int PARTITIONS = 3;
  private static final int CONNECTIONS = 24;
  private static final int RECORDS = 16;
  private static final int VALUE_BYTES = 1_000;
  private static final int HISTORY_MB = 600;
  private static final long READ_NS_PER_BYTE = 50;
  private static final long NEEDED_BYTES = 30_000_000_000L;
  private static final int SEGMENT_MB = (1 << 30) / 1_000_000;

  /** So little that even a low load makes retention delete a segment. */
  private static final int RETENTION_BYTES = 16 << 20;

  private final Trial trial;
  private final Cluster cluster;
  private final Topic live;
  private final Topic history;

  /** What happened under one load. Rates are in MB/s. */
  record Phase(OfferedLoad.Outcome outcome, double writeRate, double readRate, Usage used) {}

  /** Creates the topics, and warms the cluster up for a load of {@code firstRate} MB/s. */
  SustainedTopics(Trial trial, double firstRate) throws Exception {
    if (trial.rig.freeBytes() < NEEDED_BYTES * Math.min(1, trial.sizing.scale())) {
      throw new IOException(
          "This workload needs 30 GB of free disk space; set BENCH_HOME to a directory that has it");
    }
    this.trial = trial;
    this.cluster = trial.cluster();
    this.history = cluster.topics().create(PARTITIONS);
    this.live =
        cluster
            .topics()
            .create(PARTITIONS, 1, Map.of("retention.bytes", String.valueOf(RETENTION_BYTES)));
    trial.deleteLater(history);
    trial.deleteLater(live);
    if (KernelWriteBack.isLate()) {
      trial.note(KernelWriteBack.NOTE);
    }
    WriteLoad.fill(history, trial.sizing.count(HISTORY_MB));
    fillUnevenly();
    warmUp(firstRate);
  }

  /** As in an old cluster, the partitions then roll at even intervals, rather than all at once. */
  private void fillUnevenly() throws Exception {
    WriteLoad.fill(live, trial.sizing.count(PARTITIONS * SEGMENT_MB / 5));
    for (int count = 1; count < PARTITIONS; count++) {
      Topic first = new Topic(live.name(), live.leaders().subList(0, count));
      WriteLoad.fill(first, trial.sizing.count(count * SEGMENT_MB / PARTITIONS));
    }
  }

  /**
   * Small requests reach the JIT compilers' thresholds soonest. The real load then adds its paths.
   * They go to a topic of their own, because their volume differs between the products.
   */
  private void warmUp(double firstRate) throws Exception {
    Topic scratch = cluster.topics().create(PARTITIONS);
    trial.deleteLater(scratch);
    Batch small = Batch.of(1, 100, "none");
    WarmUp.untilSteady(
        trial,
        cluster,
        "Writing to every node",
        140,
        () -> (double) Streams.produce(scratch, small, 2 * PARTITIONS, 1, 5, Long.MAX_VALUE));
    trial.rig.run("sync"); // dirty pages cannot be evicted
    WarmUp.untilSteady(
        trial, cluster, "The sustained load", 40, () -> offer(scratch, 20, 5).writeRate);
    trial.rig.run("sync");
    WarmUp.untilSteady(
        trial,
        cluster,
        "The load of " + firstRate + " MB/s",
        40,
        () -> offer(scratch, firstRate, 10).writeRate);
    trial.rig.run("sync");
  }

  /** Offers a load, and records what was read meanwhile. */
  Phase measure(double megabytesPerSecond, double seconds) throws Exception {
    Phase phase = offer(live, megabytesPerSecond, seconds);
    trial.record("Read by the consumer, MB/s", phase.readRate);
    trial.record(
        "Read from the disk, MB/s", phase.used.diskReadBytes() / 1e6 / phase.used.seconds());
    return phase;
  }

  void recordRetention() throws Exception {
    trial.record(
        "Deleted by retention, MB", cluster.topics().deletedRecords(live) * VALUE_BYTES / 1e6);
  }

  private Phase offer(Topic topic, double megabytesPerSecond, double seconds) throws Exception {
    var load =
        new OfferedLoad(
            Batch.of(RECORDS, VALUE_BYTES, "none"),
            CONNECTIONS,
            megabytesPerSecond * 1e6 / (RECORDS * VALUE_BYTES));
    long earlier = cluster.topics().records(topic);
    Usage before = cluster.usage();
    Future<OfferedLoad.Outcome> writer = Tasks.start(() -> load.write(topic, seconds));
    Future<?> writeBack = KernelWriteBack.imitateDefaultUntil(writer, trial.rig);
    long readBytes = 0;
    for (int pass = 0; !writer.isDone(); pass++) {
      readBytes += readCold(pass % PARTITIONS, writer);
    }
    OfferedLoad.Outcome outcome = writer.get();
    Usage used = cluster.usage().since(before);
    writeBack.get();
    long written = outcome.acknowledged() * RECORDS;
    cluster.topics().requireRecords(topic, earlier + written);
    return new Phase(
        outcome,
        written * VALUE_BYTES / 1e6 / used.seconds(),
        readBytes / 1e6 / used.seconds(),
        used);
  }

  private long readCold(int partition, Future<?> writer) throws Exception {
    int leader = partition + 1;
    trial.rig.evict(
        cluster.logDirectory(leader).resolve(history.name() + "-" + partition), "*.log");
    long startNs = System.nanoTime();
    return Streams.readWhile(
        history,
        partition,
        bytes -> {
          Tasks.parkUntil(startNs + bytes * READ_NS_PER_BYTE);
          return !writer.isDone();
        });
  }
}
