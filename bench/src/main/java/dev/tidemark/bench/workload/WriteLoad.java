package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.Relay;
import dev.tidemark.bench.rig.Topics;
import dev.tidemark.bench.rig.Usage;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Unthrottled writes from the lightweight load generator. Each round writes to a new topic.
 *
 * @param maxRecords the number of records at which a round ends early, before the kernel would
 *     throttle writes to the page cache
 * @param syncs whether the topic has {@code flush.messages=1} instead of the product's default
 */
record WriteLoad(
    String title,
    int partitions,
    int batchRecords,
    int valueBytes,
    String codec,
    int maxRecords,
    int warmUpSecondsPerNode,
    boolean syncs) {
  static final int UNLIMITED = Integer.MAX_VALUE;
  static final WriteLoad UNBATCHED =
      new WriteLoad("Unbatched", 1, 1, 100, "none", UNLIMITED, 100, false);
  static final WriteLoad BATCHED =
      new WriteLoad(Rows.BATCHED, 6, 126, 1024, "none", 500_000, 15, false);
  static final WriteLoad SMALL = new WriteLoad("Small", 6, 1200, 100, "none", 5_000_000, 20, false);
  static final WriteLoad LZ4 = new WriteLoad("lz4", 6, 126, 1024, "lz4", 1_000_000, 20, false);
  static final WriteLoad GZIP = new WriteLoad("gzip", 8, 126, 1024, "gzip", 1_000_000, 20, false);
  static final WriteLoad SYNCED = new WriteLoad("Synced", 6, 1, 100, "none", UNLIMITED, 15, true);

  private static final int ROUND_SECONDS = 3;
  private static final int IN_FLIGHT = 5;
  private static final int SYNCING_WRITERS = 64;
  private static final long LARGE_TOPIC_BYTES = 100_000_000;

  /** The outcome of one round. */
  record Round(long records, double seconds, Usage used) {
    double recordsPerSecond() {
      return records / seconds;
    }

    /** Records the rate and the CPU cost in two rows whose titles start with {@code name}. */
    void record(Trial trial, String name) {
      trial.record(Rows.rate(name), recordsPerSecond());
      trial.record(Rows.cpu(name), used.cpuSeconds() * 1e6 / records);
    }
  }

  /** Writes about that many megabytes in records of 1,000 bytes, and returns the record count. */
  static long fill(Topic topic, int megabytes) throws Exception {
    Batch batch = Batch.of(100, 1000, "none");
    return Streams.produce(topic, batch, topic.leaders().size(), IN_FLIGHT, 600, megabytes * 1000L);
  }

  static String describe(List<WriteLoad> loads) {
    return loads.stream().map(WriteLoad::describe).collect(Collectors.joining(" "))
        + " Rounds last up to %d s.".formatted(ROUND_SECONDS);
  }

  private String describe() {
    return String.format(
        Locale.ROOT,
        "%s: requests of %,d × %,d B to %s, %s.",
        title,
        batchRecords,
        valueBytes,
        partitions == 1 ? "one partition" : partitions + " partitions",
        syncs
            ? SYNCING_WRITERS + " connections with one in flight each"
            : IN_FLIGHT + " in flight per partition");
  }

  /** Returns this load with eight partitions, which spread evenly over 1, 2 and 4 shards. */
  WriteLoad onEightPartitions() {
    return new WriteLoad(title, 8, batchRecords, valueBytes, codec, maxRecords, 20, syncs);
  }

  void warmUp(Trial trial, Cluster cluster, String name) throws Exception {
    WarmUp.untilSteady(
        trial, cluster, name, warmUpSecondsPerNode, () -> round(trial, cluster).recordsPerSecond());
  }

  /** Runs one round, and records it in two rows whose titles start with {@code name}. */
  void measure(Trial trial, Cluster cluster, String name) throws Exception {
    round(trial, cluster).record(trial, name);
  }

  Round round(Trial trial, Cluster cluster) throws Exception {
    Topics topics = cluster.topics();
    Topic topic = topics.create(partitions, 1, syncs ? Map.of("flush.messages", "1") : Map.of());
    Batch batch = Batch.of(batchRecords, valueBytes, codec);
    Usage before = cluster.usage();
    long startNs = System.nanoTime();
    long records =
        Streams.produce(
            topic,
            batch,
            syncs ? SYNCING_WRITERS : partitions,
            syncs ? 1 : IN_FLIGHT,
            trial.sizing.seconds(ROUND_SECONDS),
            trial.sizing.count(maxRecords));
    double seconds = Trial.secondsSince(startNs);
    Usage used = cluster.usage().since(before);
    topics.requireRecords(topic, partitions + records);
    if (records * valueBytes > LARGE_TOPIC_BYTES) {
      topics.purge(topic);
    } else {
      topics.delete(topic);
    }
    return new Round(records, seconds, used);
  }

  /** Sends a round's requests to the relay instead of to brokers. */
  Round round(Trial trial, Relay relay) throws Exception {
    Topic topic = relay.topic(partitions);
    Batch batch = Batch.of(batchRecords, valueBytes, codec);
    Usage before = relay.usage();
    long startNs = System.nanoTime();
    long records =
        Streams.relay(
            topic,
            batch,
            partitions,
            IN_FLIGHT,
            trial.sizing.seconds(ROUND_SECONDS),
            trial.sizing.count(maxRecords));
    double seconds = Trial.secondsSince(startNs);
    Usage used = relay.usage().since(before);
    relay.purge(records / batch.count() * batch.frameBytes(topic));
    return new Round(records, seconds, used);
  }
}
