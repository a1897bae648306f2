package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.JavaClients;
import dev.tidemark.bench.load.RoundRobinWriter;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.Usage;
import java.util.Arrays;

/** One topic of {@link SyncedWrites}, with its producer and its rounds. */
final class SpreadTopic implements AutoCloseable {
  private static final int PACED_RECORDS_PER_SECOND = 2_000;

  /** The shortest unmeasured start of a round, in which the producer's pipeline fills. */
  private static final double LEAD_IN_SECONDS = 0.25;

  private static final double MAX_LEAD_IN_SECONDS = 2;
  private static final int REQUESTS_IN_FLIGHT = 5;

  /**
   * A producer reserves a whole batch for a partition's first record. If its 32 MiB cannot hold one
   * for each partition, it sends every record alone.
   */
  private static final int MAX_PARTITIONS_WITH_LARGE_BATCHES = 128;

  private static final int MAX_SETTLE_POLLS = 8;
  private static final double SETTLE_POLL_SECONDS = 0.5;

  private final Trial trial;
  private final Cluster cluster;
  private final String name;
  private final Topic topic;
  private final RoundRobinWriter writer;

  private record Window(long records, Usage used, boolean hadFullBatches) {
    double rate() {
      return records / used.seconds();
    }
  }

  SpreadTopic(Trial trial, int partitions, boolean syncs) throws Exception {
    this.trial = trial;
    this.cluster = trial.cluster();
    this.name = Rows.topic(partitions, syncs);
    this.topic = cluster.topics().create(partitions, 1, Syncing.configs(syncs));
    int batchKib = partitions <= MAX_PARTITIONS_WITH_LARGE_BATCHES ? 128 : 16;
    JavaClients clients =
        cluster
            .clients()
            .with("acks", "all")
            .with("linger.ms", 5)
            .with("batch.size", batchKib * 1024);
    this.writer = new RoundRobinWriter(clients::producer, topic);
  }

  /** Runs a round at full speed without recording it, and returns its rate. */
  double warmUp(double seconds) throws Exception {
    return flood(seconds).rate();
  }

  void warmUpPaced(double seconds) throws Exception {
    writer.pace(PACED_RECORDS_PER_SECOND, seconds);
    settle();
  }

  void measureRate(double seconds) throws Exception {
    flushPageCache();
    Window window = flood(seconds);
    trial.record(Rows.rate(name), window.rate());
    if (!window.hadFullBatches) {
      trial.note(name + ": a round began **before the batches filled**, so its rate is too low.");
    }
    if (window.records > 0) {
      trial.record(Rows.cpu(name), window.used.microsWithoutJit(window.records));
    }
    trial.record(name + ", steal time, % of a core", window.used.stealPercentOfCore());
  }

  void measureLatency(double seconds) throws Exception {
    flushPageCache();
    System.gc(); // now, rather than during the measurement
    Usage before = cluster.usage();
    double[] allMs = writer.pace(PACED_RECORDS_PER_SECOND, LEAD_IN_SECONDS + seconds);
    Usage used = cluster.usage().since(before);
    int leadIn = (int) (LEAD_IN_SECONDS * PACED_RECORDS_PER_SECOND);
    Samples samples = new Samples(Arrays.copyOfRange(allMs, leadIn, allMs.length));
    trial.record(Rows.latency(name, 50), samples.percentile(50));
    trial.record(Rows.latency(name, 99), samples.percentile(99));
    trial.record(name + ", paced steal time, % of a core", used.stealPercentOfCore());
    if (writer.droppedBacklog()) {
      trial.note(name + ": a paced round **did not keep up**, so its latencies are lower bounds.");
    }
    settle();
  }

  private Window flood(double seconds) throws Exception {
    long atStart = writer.acknowledged();
    Window window =
        writer.flood(() -> {
          boolean hasFullBatches = awaitFullBatches(atStart);
          Usage before = cluster.usage();
          long earlier = writer.acknowledged();
          Trial.sleep(seconds);
          Usage used = cluster.usage().since(before);
          return new Window(writer.acknowledged() - earlier, used, hasFullBatches);
        });
    settle();
    return window;
  }

  /**
   * Waits out a round's first requests, which leave with about one record for each partition. A
   * slow broker would otherwise spend the whole round on them. Returns false at the time limit.
   */
  private boolean awaitFullBatches(long acknowledgedAtStart) throws InterruptedException {
    long enough = acknowledgedAtStart + (long) REQUESTS_IN_FLIGHT * topic.leaders().size();
    long startNs = System.nanoTime();
    do {
      Trial.sleep(LEAD_IN_SECONDS);
    } while (writer.acknowledged() < enough && Trial.secondsSince(startNs) < MAX_LEAD_IN_SECONDS);
    return writer.acknowledged() >= enough;
  }

  /** Otherwise one topic's syncs would wait for the writeback of the other's last round. */
  private void flushPageCache() throws Exception {
    trial.rig.run("sync");
  }

  /** Gives the brokers a bounded time for the requests that a closed producer left with them. */
  private void settle() throws Exception {
    long previous = -1;
    for (int polls = 0; writer.droppedBacklog() && polls < MAX_SETTLE_POLLS; polls++) {
      long records = cluster.topics().records(topic);
      if (records == previous) {
        return;
      }
      previous = records;
      Trial.sleep(SETTLE_POLL_SECONDS);
    }
  }

  /**
   * Throws unless the topic has all acknowledged records. Deleting it is left to the next workload,
   * because that takes long, and the cluster may be discarded instead.
   */
  void finish() throws Exception {
    cluster.topics().requireRecords(topic, topic.leaders().size() + writer.acknowledged());
    trial.deleteLater(topic);
  }

  @Override
  public void close() {
    writer.close();
  }
}
