package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.PacedWriter;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;

/** Reads of history, and what the bucket costs a producer. */
final class TieredTraffic extends Workload {
  private static final int SEGMENT_BYTES = 32 << 20;
  private static final int RECORDS_PER_SECOND = 50_000;
  private static final int WRITE_SECONDS = 18;
  private static final int HANG_MS = 3_600_000;

  TieredTraffic() {
    super(
        "tiered",
        Subject.CHECKOUT,
        null,
        TieredSetup.METHOD
            + "One consumer reads 2 GB of one partition's history, in turns with `rclone cat` of"
            + " the same objects through the same proxy. The first record is cold after a restart"
            + " of the leader. Then a writer sends 50,000 records of 100 bytes a second with"
            + " `acks=all` for 18 s, in turns to an untiered and to a tiered topic.");
  }

  @Override
  void run(Trial trial) throws Exception {
    try (TieredSetup setup = new TieredSetup(trial, Map.of())) {
      read(trial, setup);
      write(trial, setup);
    }
  }

  private static void read(Trial trial, TieredSetup setup) throws Exception {
    Topic topic = setup.topics.create(1, 1, TieredSetup.keeping(1, SEGMENT_BYTES));
    long records = WriteLoad.fill(topic, trial.sizing.count(2_000));
    long tiered = records - SEGMENT_BYTES / 1_000;
    TieredSetup.await(() ->
        setup.offsets(topic.partitions(), OffsetSpec.earliestLocal()).iterator().next() >= tiered);
    setup.cluster.stop(1);
    setup.launch(1);
    setup.topics.awaitIsr(topic.partitions(), 2, 3);
    setup.cluster.electPreferredLeaders();
    setup.topics.writeToEach(topic.partitions(), 1, 0);
    trial.record("First record, cold, s", firstRecordSeconds(topic));
    trial.rig.run("sync");
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      long before = setup.proxy.returnedBytes();
      long startNs = System.nanoTime();
      long bytes = Streams.readAll(topic);
      double ours = bytes / 1e6 / Trial.secondsSince(startNs);
      trial.record("Downloaded / read", (double) (setup.proxy.returnedBytes() - before) / bytes);
      trial.record("First record, warm, s", firstRecordSeconds(topic));
      before = setup.proxy.returnedBytes();
      startNs = System.nanoTime();
      setup.bucket.download(TieredSetup.PREFIX, setup.proxyPort);
      double theirs = (setup.proxy.returnedBytes() - before) / 1e6 / Trial.secondsSince(startNs);
      trial.record("Consumer, MB/s", ours);
      trial.record("rclone, MB/s", theirs);
      trial.record("Consumer / rclone", ours / theirs);
    }
  }

  private static double firstRecordSeconds(Topic topic) throws IOException {
    long startNs = System.nanoTime();
    Streams.readWhile(topic, 0, bytes -> bytes == 0);
    return Trial.secondsSince(startNs);
  }

  private static void write(Trial trial, TieredSetup setup) throws Exception {
    Topic untiered = setup.topics.create(1, 1, Map.of("segment.bytes", "" + SEGMENT_BYTES));
    Topic tiered =
        setup.topics.create(1, 1, TieredSetup.keeping(2L * SEGMENT_BYTES, SEGMENT_BYTES));
    double unusedWarmUp = p99Ms(trial, tiered);
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      setup.proxy.setRoundTripMs(TieredSetup.DELAY_MS);
      trial.record("Producer's p99, uploading, ms", p99Ms(trial, tiered));
      Trial.sleep(trial.sizing.seconds(7)); // for the last upload
      trial.record("Producer's p99, untiered, ms", p99Ms(trial, untiered));
    }
    setup.proxy.setRoundTripMs(HANG_MS);
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      trial.record("Producer's p99, store hangs, ms", p99Ms(trial, tiered));
    }
  }

  private static double p99Ms(Trial trial, Topic topic) throws Exception {
    double seconds = trial.sizing.seconds(WRITE_SECONDS);
    return new Samples(
            PacedWriter.latenciesMs(topic, RECORDS_PER_SECOND, () -> Trial.sleep(seconds)))
        .percentile(99);
  }
}
