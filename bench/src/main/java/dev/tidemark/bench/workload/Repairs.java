package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;

/** What it takes to repair one fault in a large partition. */
final class Repairs extends Workload {
  private static final int FOLLOWER = 2;
  private static final String FIRST_SEGMENT = "0".repeat(20);

  Repairs() {
    super(
        "repair",
        Subject.TIDEMARK,
        null,
        """
        Three nodes hold one partition of 5 GB, under 100 writes per second. A follower gets `kill -9`,
        and loses its oldest transaction index or has a bit flipped in its oldest segment, which
        `verify` then finds. The figures run from its restart until the file is intact and the ISR
        full. What it has written to disk bounds what it has fetched, and includes the new records.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES);
    cluster.start();
    Topic topic = cluster.topics().create(1);
    try (var producer = cluster.clients().with("transactional.id", "repair").producer()) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic.name(), new byte[1])).get();
      producer.abortTransaction();
    }
    long records = WriteLoad.fill(topic, trial.sizing.count(5_000));
    trial.rig.run("sync");
    trial.observe(cluster, 8); // longer than a checkpoint interval
    cluster
        .clients()
        .writeSteadily(
            topic,
            100,
            () -> {
              measure(trial, cluster, topic, true);
              measure(trial, cluster, topic, false);
              return null;
            });
    cluster.topics().requireRecords(topic, records);
  }

  private static void measure(Trial trial, Cluster cluster, Topic topic, boolean losesIndex)
      throws Exception {
    Path file =
        cluster
            .logDirectory(FOLLOWER)
            .resolve(topic.name() + "-0")
            .resolve(FIRST_SEGMENT + (losesIndex ? ".txnindex" : ".log"));
    cluster.kill(FOLLOWER);
    cluster.topics().awaitIsr(topic.partitions(), 1, 2);
    long position = Files.size(file) / 2;
    int intact = byteAt(file, position);
    long usedBefore = sizeOf(cluster.logDirectory(FOLLOWER).toFile());
    if (losesIndex) {
      Files.delete(file);
    } else {
      try (var damaged = new RandomAccessFile(file.toFile(), "rw")) {
        damaged.seek(position);
        damaged.write(intact ^ 1);
      }
    }
    long startNs = System.nanoTime();
    cluster.launch(FOLLOWER);
    cluster.topics().awaitIsr(topic.partitions(), 1, 3);
    if (!losesIndex) {
      verify(trial, cluster, topic);
    }
    cluster.await("the repair", () -> byteAt(file, position) == intact);
    String fault = losesIndex ? "Lost index: " : "Flipped bit: ";
    trial.record(fault + "repaired after, s", Trial.secondsSince(startNs));
    trial.record(fault + "written, MB", cluster.writtenBytes(FOLLOWER) / 1e6);
    trial.record(
        fault + "extra disk, MB",
        Math.max(0, sizeOf(cluster.logDirectory(FOLLOWER).toFile()) - usedBefore) / 1e6);
  }

  /** Ignores the exit code, which reports the damage. */
  private static void verify(Trial trial, Cluster cluster, Topic topic) throws Exception {
    String launcher = ((Tidemark) trial.product()).launcher();
    String address = "127.0.0.1:" + cluster.node(1).clientPort();
    trial
        .rig
        .start(
            List.of(launcher, "verify", topic.name(), "--bootstrap-server", address),
            trial.rig.log("verify"))
        .waitFor();
  }

  private static int byteAt(Path file, long position) throws IOException {
    if (!Files.exists(file)) {
      return -1;
    }
    try (var in = new RandomAccessFile(file.toFile(), "r")) {
      in.seek(position);
      return in.read();
    }
  }

  private static long sizeOf(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Arrays.stream(children).mapToLong(Repairs::sizeOf).sum();
  }
}
