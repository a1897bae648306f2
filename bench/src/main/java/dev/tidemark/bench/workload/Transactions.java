package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.JavaClients;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToDoubleFunction;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The rate, latency and CPU cost of transactions. */
final class Transactions extends Workload {
  private static final int PARTITIONS = 6;
  private static final int PRODUCERS = 8;
  private static final int PACED_PER_SECOND = 80;

  Transactions() {
    super(
        "transactions",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        """
        Three nodes. Java producers write records of 100 B to 6 partitions, for 10 s per shape
        (producers × records per transaction). A commit includes the flush. The committed records
        are counted with `read_committed`. The paced rounds of 20 s start 80 transactions a second.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    Topic topic = cluster.topics().create(PARTITIONS);
    Producers producers = new Producers(topic.name(), new ArrayList<>(), new AtomicLong());
    try {
      for (int i = 0; i < PRODUCERS; i++) {
        producers.all.add(cluster.clients().with("transactional.id", "bench-" + i).producer());
        producers.all.get(i).initTransactions();
      }
      Callable<Double> round = () -> producers.commit(PRODUCERS, 1, 3).size() / 3.0;
      WarmUp.untilSteady(trial, cluster, "8 × 1", 40, round);
      for (int records : List.of(1, 1_000)) {
        measure(trial, producers, PRODUCERS, records);
        measure(trial, producers, 1, records);
      }
      for (int i = 0; i < trial.sizing.rounds(3); i++) {
        measurePaced(trial, producers);
      }
    } finally {
      producers.all.forEach(producer -> producer.close(Duration.ZERO));
    }
    JavaClients committedOnly = cluster.clients().with("isolation.level", "read_committed");
    committedOnly.read(topic, PARTITIONS + producers.committed.get(), value -> {});
    cluster.topics().purge(topic);
  }

  private static void measure(Trial trial, Producers producers, int count, int records)
      throws Exception {
    double seconds = trial.sizing.seconds(10);
    producers.commit(count, records, seconds / 4); // lets the compilers adapt to this shape
    Usage before = trial.cluster().usage();
    List<Double> commitsMs = producers.commit(count, records, seconds);
    Usage used = trial.cluster().usage().since(before);
    String shape = String.format(Locale.ROOT, "%d × %,d, ", count, records);
    trial.record(shape + "transactions/s", commitsMs.size() / used.seconds());
    trial.record(shape + "commit p99, ms", Samples.of(commitsMs).percentile(99));
    trial.record(shape + "CPU ms/transaction", used.cpuSeconds() * 1000 / commitsMs.size());
  }

  /** At full speed the faster side does more work on the same cores, which lengthens its tail. */
  private static void measurePaced(Trial trial, Producers producers) throws Exception {
    double seconds = trial.sizing.seconds(20);
    List<Double> commitsMs = producers.commit(PRODUCERS, 1_000, seconds, 1.0 / PACED_PER_SECOND);
    trial.record("8 × 1,000 paced, transactions/s", commitsMs.size() / seconds);
    trial.record("8 × 1,000 paced, commit p99, ms", Samples.of(commitsMs).percentile(99));
  }

  private record Producers(
      String topic, List<KafkaProducer<byte[], byte[]>> all, AtomicLong committed) {
    /** Runs the first {@code count} producers, and returns the milliseconds of each commit. */
    List<Double> commit(int count, int records, double seconds) throws Exception {
      return commit(count, records, seconds, 0);
    }

    /** The producers take turns to start a transaction, {@code gapSeconds} apart or later. */
    List<Double> commit(int count, int records, double seconds, double gapSeconds)
        throws Exception {
      List<Callable<List<Double>>> loops = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int turn = i;
        loops.add(() ->
            loop(all.get(turn), records, seconds, done -> (turn + done * count) * gapSeconds));
      }
      return Tasks.all(seconds, loops).stream().flatMap(List::stream).toList();
    }

    private List<Double> loop(
        KafkaProducer<byte[], byte[]> producer,
        int records,
        double seconds,
        IntToDoubleFunction dueSeconds)
        throws InterruptedException {
      byte[] value = new byte[100];
      List<Double> commitsMs = new ArrayList<>();
      for (long startNs = System.nanoTime(); Trial.secondsSince(startNs) < seconds; ) {
        double earlySeconds =
            dueSeconds.applyAsDouble(commitsMs.size()) - Trial.secondsSince(startNs);
        if (earlySeconds > 0) {
          Trial.sleep(earlySeconds);
        }
        producer.beginTransaction();
        for (int i = 0; i < records; i++) {
          int partition = (commitsMs.size() + i) % PARTITIONS;
          // A failed send fails the commit.
          var _ = producer.send(new ProducerRecord<>(topic, partition, null, value));
        }
        long commitNs = System.nanoTime();
        // Otherwise the client can send EndTxn first; see docs/develop/transactions.md.
        producer.flush();
        producer.commitTransaction();
        commitsMs.add(Trial.secondsSince(commitNs) * 1000);
        committed.addAndGet(records);
      }
      return commitsMs;
    }
  }
}
