package dev.tidemark.sim.load;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.GroupHistory;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ReadChecks;
import java.util.ArrayList;
import java.util.List;

/** All clients of a simulation. They begin when this is made. */
public final class Workload {
  /** The first three partitions have a part of their own. */
  public static final int LEAST_PARTITIONS = 3;

  /** Records of this partition are deleted now and then. */
  private static final int PRUNED_PARTITION = 0;

  private static final int AWAITED_PARTITION = 1;

  /** Nobody writes to this partition towards the end: what is wrong there stays. */
  private static final int LEFT_PARTITION = 2;

  private static final int AHEAD_MS = 40 * 60_000;

  private final SimulatedCluster cluster;
  private final List<Writer> writers = new ArrayList<>();
  private final List<OnceWriter> onceWriters = new ArrayList<>();
  private final Reader reader;
  private final Pruner pruner;
  private final Waiter waiter;
  private final SessionClient sessions;

  /**
   * Clients of a topic that exists.
   *
   * @param histories of its partitions, in their order; at least {@link #LEAST_PARTITIONS}
   * @param recordsPerSecond what the idempotent writers offer together
   */
  public Workload(
      SimulatedCluster cluster,
      String topic,
      List<PartitionHistory> histories,
      GroupHistory group,
      ReadChecks reads,
      int recordsPerSecond) {
    this.cluster = cluster;
    for (String name : List.of("a", "b")) {
      writers.add(new Writer(cluster, name, topic, histories, (recordsPerSecond + 1) / 2));
      new GroupMember(cluster, "member" + name, topic, group);
    }
    onceWriters.add(new OnceWriter(cluster, "one", 1, topic, histories));
    onceWriters.add(new OnceWriter(cluster, "none", 0, topic, histories));
    this.reader = new Reader(cluster, "reader", topic, histories);
    this.pruner = new Pruner(cluster, topic, PRUNED_PARTITION, histories.get(PRUNED_PARTITION));
    this.waiter = new Waiter(cluster, topic, AWAITED_PARTITION, histories.get(AWAITED_PARTITION));
    this.sessions = new SessionClient(cluster, topic, histories, LEFT_PARTITION, reads);
    new WideReader(cluster, topic, histories);
    new LeaderWatch(cluster, topic, histories);
    new OffsetsWatch(cluster, topic, histories.size(), group);
    for (ClusterNode node : cluster.brokers()) {
      new PatientReader(cluster, node, topic, histories);
    }
  }

  /**
   * A producer expires by its records' timestamps, and then its retry may be stored twice. So the
   * idempotent writers' clocks run ahead of any broker's, by less than a topic accepts.
   */
  public void keepWritersFromExpiring() {
    writers.forEach(writer -> writer.setClockAhead(AHEAD_MS));
  }

  /** Writes as well to a topic of one partition that may lose what was acknowledged. */
  public void writeLoosely(String topic, PartitionHistory history) {
    onceWriters.add(new OnceWriter(cluster, "spray", 1, topic, List.of(history)));
    onceWriters.add(new OnceWriter(cluster, "foam", Requests.ACKS_ALL, topic, List.of(history)));
  }

  /** One partition is not written to any more. */
  public void leaveOnePartition() {
    writers.forEach(writer -> writer.leave(LEFT_PARTITION));
    onceWriters.forEach(writer -> writer.leave(LEFT_PARTITION));
  }

  /** Only the idempotent writers change anything from now on. */
  public void calmDown() {
    pruner.stop();
    waiter.stop();
    sessions.stopWriting();
    onceWriters.forEach(OnceWriter::stop);
  }

  /** Nothing new is written. */
  public void finish() {
    writers.forEach(Writer::stop);
  }

  /** Whether all that idempotent writers wrote is acknowledged, after {@link #finish}. */
  public boolean isWritten() {
    return writers.stream().allMatch(Writer::isIdle);
  }

  /** Requests that still wait for their answers, of those on which nobody gives up. */
  public List<String> waiting() {
    return waiter.waiting();
  }

  /** The consumer that reads everything. */
  public Reader reader() {
    return reader;
  }

  public SessionClient sessions() {
    return sessions;
  }

  /** Brokers may run out of room for producer state, and then reject new producers for a while. */
  public void expectThrottling() {
    writers.forEach(Writer::expectThrottling);
  }
}
