package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.DelayingProxy;
import dev.tidemark.bench.load.OfferedLoad;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Relay;
import java.util.List;

/** Commit latency and one partition's rate when the replicas are far apart. */
final class Zones extends Workload {
  private static final List<Integer> ROUND_TRIPS_MS = List.of(2, 20);
  private static final int SECONDS = 5;

  /** Kafka serves one request of a connection at a time, so each connection gets only a few. */
  private static final OfferedLoad PACED = new OfferedLoad(Batch.of(1, 1024, "none"), 50, 500);

  private static final Batch BULK = Batch.of(126, 1024, "none");
  private static final int BULK_CONNECTIONS = 32;
  private static final int BULK_RECORDS = 500_000;
  private static final int IN_FLIGHT = 5;

  Zones() {
    super(
        "zones",
        Subject.ANY_BROKER,
        null,
        """
        Three nodes, and then the relay, replicate through a proxy that adds a round trip of 2 or
        20 ms. Clients and controllers are not delayed. 50 connections send 500 records of 1 KiB a
        second to one partition for 5 s. Then 32 connections send it requests of 126 such records
        at full speed, for 5 s or 512 MB. Each load has three rounds.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    try (DelayingProxy proxy = new DelayingProxy()) {
      try (Cluster cluster =
          trial.newCluster(ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.PROXIED))) {
        for (int id = 1; id <= cluster.size(); id++) {
          proxy.listen(cluster.node(id).proxyPort(), cluster.node(id).replicationPort());
        }
        cluster.start();
        WriteLoad.UNBATCHED.warmUp(trial, cluster, WriteLoad.UNBATCHED.title());
        for (int ms : ROUND_TRIPS_MS) {
          proxy.setRoundTripMs(ms);
          measure(trial, cluster, ms + " ms");
        }
      }
      try (Relay relay = new Relay(trial.rig)) {
        relay.start(proxy);
        for (int ms : ROUND_TRIPS_MS) {
          proxy.setRoundTripMs(ms);
          measure(trial, relay, ms + " ms, relay");
        }
      }
    }
  }

  private static void measure(Trial trial, Cluster cluster, String name) throws Exception {
    double seconds = trial.sizing.seconds(SECONDS);
    Topic paced = cluster.topics().create(1);
    WarmUp.untilSteady(
        trial, cluster, name, 30, () -> (double) PACED.write(paced, 2).acknowledged());
    int rounds = trial.sizing.rounds(3);
    for (int round = 1; round <= rounds; round++) {
      recordLatency(trial, name, PACED.write(paced, seconds));
    }
    // A fetch session keeps its shortest round trip, so none may last until the next distance.
    cluster.topics().delete(paced);

    WarmUp.untilSteady(
        trial, cluster, name + ", large requests", 30, () -> bulkRate(trial, cluster));
    for (int round = 1; round <= rounds; round++) {
      recordRate(trial, name, bulkRate(trial, cluster));
    }
  }

  /** Runs a round on a new topic, and returns its records per second. */
  private static double bulkRate(Trial trial, Cluster cluster) throws Exception {
    Topic topic = cluster.topics().create(1);
    long startNs = System.nanoTime();
    long records =
        Streams.produce(
            topic,
            BULK,
            BULK_CONNECTIONS,
            IN_FLIGHT,
            trial.sizing.seconds(SECONDS),
            trial.sizing.count(BULK_RECORDS));
    double rate = records / Trial.secondsSince(startNs);
    cluster.topics().requireRecords(topic, records);
    cluster.topics().purge(topic);
    return rate;
  }

  private static void measure(Trial trial, Relay relay, String name) throws Exception {
    double seconds = trial.sizing.seconds(SECONDS);
    Topic topic = relay.topic(1);
    // Round 0 is the warm-up.
    for (int round = 0; round <= trial.sizing.rounds(3); round++) {
      long startNs = System.nanoTime();
      long records =
          Streams.relay(
              topic, BULK, BULK_CONNECTIONS, IN_FLIGHT, seconds, trial.sizing.count(BULK_RECORDS));
      if (round > 0) {
        recordRate(trial, name, records / Trial.secondsSince(startNs));
      }
      relay.purge(records / BULK.count() * BULK.frameBytes(topic));
      OfferedLoad.Outcome paced = PACED.relay(topic, seconds);
      if (round > 0) {
        recordLatency(trial, name, paced);
      }
      relay.purge(paced.acknowledged() * PACED.batch().frameBytes(topic));
    }
  }

  private static void recordLatency(Trial trial, String name, OfferedLoad.Outcome outcome) {
    Samples samples = new Samples(outcome.latenciesMs());
    trial.record(name + ", commit p50, ms", samples.percentile(50));
    trial.record(name + ", commit p99, ms", samples.percentile(99));
  }

  private static void recordRate(Trial trial, String name, double recordsPerSecond) {
    trial.record(name + ", one partition, MB/s", recordsPerSecond * 1024 / 1e6);
  }
}
