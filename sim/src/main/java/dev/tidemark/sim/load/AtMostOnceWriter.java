package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.PartitionHistory;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * A producer that never retries. Any acknowledged record that is lost must appear in a lost tail.
 */
public final class AtMostOnceWriter {

  private static final int MAX_PAUSE_MS = 300;

  private final ClusterClient client;
  private final List<PartitionHistory> histories;
  private final short acks;
  private long number;
  private boolean stopping;
  private int abandonedPartition = -1;

  /**
   * Starts writing.
   *
   * @param name the prefix of all keys; must not contain a dash
   * @param acks 0, 1, or -1 for a topic that may lose even committed records
   * @param histories one per partition, in order
   */
  public AtMostOnceWriter(
      SimulatedCluster cluster,
      String name,
      int acks,
      String topic,
      List<PartitionHistory> histories) {
    this.client = new ClusterClient(cluster, name, topic);
    this.histories = histories;
    this.acks = (short) acks;
    histories.forEach(history -> history.allowReordering(name));
    client.execute(this::next);
  }

  /** Stops writing to a partition. */
  public void abandon(int partition) {
    abandonedPartition = partition;
  }

  public void stop() {
    stopping = true;
  }

  private void next() {
    if (stopping) {
      return;
    }
    int partition = client.randomness().nextInt(histories.size());
    Integer leader = client.leaderOf(partition);
    if (leader == null || partition == abandonedPartition) {
      client.refresh();
      client.after(ClusterClient.RETRY_MS, this::next);
      return;
    }
    String key = client.name() + "-" + number++;
    ProduceRequestData request = Requests.produce(client, partition, acks, key);
    if (acks == 0) {
      client.sendOnly(leader, ApiKeys.PRODUCE, Requests.PRODUCE_VERSION, request);
      client.refresh();
      scheduleNext();
    } else {
      client.call(
          leader,
          ApiKeys.PRODUCE,
          Requests.PRODUCE_VERSION,
          request,
          response -> onResponse(leader, partition, key, response));
    }
  }

  private void scheduleNext() {
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
  }

  private void onResponse(int leader, int partition, String key, @Nullable ApiMessage response) {
    long offset = Requests.producedAt(response);
    if (offset >= 0) {
      PartitionHistory history = histories.get(partition);
      history.acknowledgedByLeader(leader, offset, key, client.responseSentAtMs());
      if (acks == 1) {
        long _ = client.requireLeader(leader, history, 0);
        // On the unsafe topic, a power outage also loses committed records.
        if (!client.wasSentUnderLease() && !client.topic().equals(ClusterChecks.UNSAFE_TOPIC)) {
          history.acknowledged(offset, key); // it must be as safe as with acks=all
        }
      }
    }
    client.refresh();
    scheduleNext();
  }
}
