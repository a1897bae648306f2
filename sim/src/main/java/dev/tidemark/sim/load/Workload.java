package dev.tidemark.sim.load;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.GroupHistory;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ReadChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** The clients of a simulation's main topic. They start when this is constructed. */
public final class Workload {
  /** The first three partitions each have a special role. */
  public static final int MIN_PARTITIONS = 3;

  /** Records of this partition are deleted periodically. */
  private static final int PRUNED_PARTITION = 0;

  private static final int AWAITED_PARTITION = 1;

  /**
   * Writes to this partition stop before the end of the run, so that new writes cannot hide a bug.
   */
  private static final int ABANDONED_PARTITION = 2;

  private static final int AHEAD_MS = 40 * 60_000;

  private final SimulatedCluster cluster;
  private final String topic;
  private final int partitions;
  private final List<Writer> writers = new ArrayList<>();
  private final List<AtMostOnceWriter> atMostOnceWriters = new ArrayList<>();
  private final Reader reader;
  private final Pruner pruner;
  private final NoTimeoutClient noTimeoutClient;
  private final SessionClient sessions;

  /**
   * Starts the clients of an existing topic.
   *
   * @param histories one per partition, in order; at least {@link #MIN_PARTITIONS}
   * @param recordsPerSecond the total rate of the idempotent writers
   */
  public Workload(
      SimulatedCluster cluster,
      String topic,
      List<PartitionHistory> histories,
      GroupHistory group,
      ReadChecks reads,
      int recordsPerSecond) {
    this.cluster = cluster;
    this.topic = topic;
    this.partitions = histories.size();
    for (String name : List.of("a", "b")) {
      writers.add(new Writer(cluster, name, topic, histories, (recordsPerSecond + 1) / 2));
      new GroupMember(cluster, "member" + name, topic, group);
    }
    atMostOnceWriters.add(new AtMostOnceWriter(cluster, "one", 1, topic, histories));
    atMostOnceWriters.add(new AtMostOnceWriter(cluster, "none", 0, topic, histories));
    this.reader = new Reader(cluster, "reader", topic, histories);
    this.pruner = new Pruner(cluster, topic, PRUNED_PARTITION, histories.get(PRUNED_PARTITION));
    this.noTimeoutClient =
        new NoTimeoutClient(cluster, topic, AWAITED_PARTITION, histories.get(AWAITED_PARTITION));
    this.sessions = new SessionClient(cluster, topic, histories, ABANDONED_PARTITION, reads);
    new MultiPartitionReader(cluster, topic, histories);
    new LeaderPoller(cluster, topic, histories);
    new OffsetsPoller(cluster, topic, histories.size(), group);
    for (ClusterNode node : cluster.brokers()) {
      new LongPollReader(cluster, node, topic, histories);
    }
  }

  /**
   * Sets the idempotent writers' clocks ahead of every broker's, within the timestamp limit of the
   * topic. Brokers expire a producer based on its records' timestamps, and a retry from an expired
   * producer may be stored twice.
   */
  public void keepWritersFromExpiring() {
    writers.forEach(writer -> writer.setClockAhead(AHEAD_MS));
  }

  /**
   * Gives all idempotent batches one size, as many applications do. Bytes from a wrong file or
   * position then often parse as a valid batch.
   */
  public void makeBatchesUniform() {
    writers.forEach(Writer::makeBatchesUniform);
  }

  /** Also writes to a single-partition topic that may lose acknowledged records. */
  public void writeUnsafeTopic(String topic, PartitionHistory history) {
    atMostOnceWriters.add(new AtMostOnceWriter(cluster, "spray", 1, topic, List.of(history)));
    atMostOnceWriters.add(
        new AtMostOnceWriter(cluster, "foam", Requests.ACKS_ALL, topic, List.of(history)));
  }

  /** Stops the writes to one partition. */
  public void abandonOnePartition() {
    writers.forEach(writer -> writer.abandon(ABANDONED_PARTITION));
    atMostOnceWriters.forEach(writer -> writer.abandon(ABANDONED_PARTITION));
  }

  /** For each idempotent writer and each partition that it never abandons, what a write needs. */
  public List<Supplier<List<TopicPartition>>> needsOfWrites() {
    List<Supplier<List<TopicPartition>>> all = new ArrayList<>();
    for (Writer writer : writers) {
      IntStream.range(0, partitions)
          .filter(index -> index != ABANDONED_PARTITION)
          .forEach(index -> all.add(() -> needsOf(writer, index)));
    }
    return all;
  }

  private List<TopicPartition> needsOf(Writer writer, int partition) {
    return Stream.concat(Stream.of(partition), writer.awaitedPartitions().stream())
        .map(index -> new TopicPartition(topic, index))
        .toList();
  }

  /** Stops all clients that change the log, except the idempotent writers. */
  public void quiesce() {
    pruner.stop();
    noTimeoutClient.stop();
    sessions.stopWriting();
    atMostOnceWriters.forEach(AtMostOnceWriter::stop);
  }

  /** Stops the idempotent writers from creating new batches. */
  public void finish() {
    writers.forEach(Writer::stop);
  }

  /** Whether all records of the idempotent writers are acknowledged, after {@link #finish}. */
  public boolean isWritten() {
    return writers.stream().allMatch(Writer::isIdle);
  }

  /** Whether a broker currently rejects an idempotent writer for lack of memory. */
  public boolean isThrottled() {
    return writers.stream().anyMatch(Writer::isThrottled);
  }

  /** Describes the requests without a timeout that still await their responses. */
  public List<String> waiting() {
    return noTimeoutClient.waiting();
  }

  /** The consumer that reads everything. */
  public Reader reader() {
    return reader;
  }

  /**
   * Declares that brokers may run out of memory for producer state, and then reject new producers
   * for a while.
   */
  public void expectThrottling() {
    writers.forEach(Writer::expectThrottling);
  }
}
