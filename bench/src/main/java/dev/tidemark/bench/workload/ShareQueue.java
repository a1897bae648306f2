package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The rate, CPU cost and latency of a share group. */
final class ShareQueue extends Workload {
  private static final int CONSUMERS = 8;
  private static final int STEADY_RATE = 2_000;

  /** The producer stays this many records ahead of the consumers. */
  private static final int BACKLOG = 50_000;

  ShareQueue() {
    super(
        "queue",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        """
        Three nodes. 8 Java share consumers accept records of 100 B from 1 and from 6 partitions.
        For 10 s a producer keeps a backlog ahead of them, and stored acknowledgements are counted;
        the CPU includes the writes. For 10 s it writes 2,000 records/s, for the time to delivery.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    for (int partitions : List.of(1, 6)) {
      Cluster cluster = trial.cluster();
      Topic topic = cluster.topics().create(partitions);
      String shape = partitions + (partitions == 1 ? " partition, " : " partitions, ");
      try (ShareConsumers consumers = new ShareConsumers(cluster, topic, CONSUMERS);
          var producer = cluster.clients().producer()) {
        Backlog backlog = new Backlog(producer, topic, consumers, new AtomicLong());
        WarmUp.untilSteady(trial, cluster, "queue", 30, () -> backlog.feed(3) / 3.0);
        Usage before = cluster.usage();
        long accepted = backlog.feed(trial.sizing.seconds(10));
        Usage used = cluster.usage().since(before);
        trial.record(shape + "records/s", accepted / used.seconds());
        trial.record(shape + "CPU s/million records", used.cpuSeconds() * 1e6 / accepted);
        cluster.await("the backlog", () -> consumers.delivered() >= backlog.sent.get());
        trial.record(
            shape + "delivery p99, ms",
            Samples.of(consumers.latenciesMs(STEADY_RATE, trial.sizing.seconds(10)))
                .percentile(99));
      }
      cluster.topics().purge(topic);
    }
  }

  private record Backlog(
      KafkaProducer<byte[], byte[]> producer,
      Topic topic,
      ShareConsumers consumers,
      AtomicLong sent) {
    /** Returns how many records were accepted meanwhile. */
    long feed(double seconds) throws InterruptedException {
      byte[] value = new byte[ShareConsumers.RECORD_BYTES];
      long before = consumers.accepted();
      for (long startNs = System.nanoTime();
          Trial.secondsSince(startNs) < seconds;
          Trial.sleep(0.005)) {
        for (long missing = BACKLOG - sent.get() + consumers.delivered(); missing > 0; missing--) {
          var _ =
              producer.send(
                  new ProducerRecord<>(topic.name(), value)); // a lost record ends in a timeout
          sent.incrementAndGet();
        }
      }
      return consumers.accepted() - before;
    }
  }
}
