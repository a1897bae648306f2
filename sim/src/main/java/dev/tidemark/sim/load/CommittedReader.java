package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.check.TransactionHistory.Delivery;
import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * A {@code read_committed} consumer of one partition. It reads from the leader and from followers,
 * and often seeks back, even into the middle of a transaction.
 */
final class CommittedReader {
  private static final int PERCENT_ANY_NODE = 40;
  private static final int PERCENT_SEEKS = 30;
  private static final int MAX_FETCH_BYTES = 3_000;
  private static final int MAX_WAIT_MS = 300;
  private static final int MAX_PAUSE_MS = 200;

  private final ClusterClient client;
  private final TransactionHistory history;
  private final int partition;
  private long position;

  CommittedReader(SimulatedCluster cluster, int partition, TransactionHistory history) {
    this.client = new ClusterClient(cluster, "auditor" + partition, TransactionHistory.TOPIC);
    this.history = history;
    this.partition = partition;
    client.execute(this::read);
  }

  boolean isAtEnd() {
    return position >= history.endOffset(partition);
  }

  private void read() {
    SeededRandomness randomness = client.randomness();
    boolean seeks = position > 0 && randomness.chance(PERCENT_SEEKS);
    fetch(
        client,
        history,
        partition,
        seeks ? randomness.nextInt((int) position) : position,
        1 + randomness.nextInt(MAX_FETCH_BYTES),
        delivery -> {
          position = Math.max(position, delivery.nextOffset());
          client.after(randomness.nextInt(MAX_PAUSE_MS), this::read);
        });
  }

  /**
   * Sends one Fetch, and checks the response against the history. After a retriable failure, {@code
   * then} gets an empty delivery.
   */
  static void fetch(
      ClusterClient client,
      TransactionHistory history,
      int partition,
      long position,
      int maxBytes,
      Consumer<Delivery> then) {
    Integer leader = client.leaderOf(partition);
    int node =
        leader == null || client.randomness().chance(PERCENT_ANY_NODE) ? client.anyNode() : leader;
    FetchRequestData request =
        PartitionFetch.request(client.topic(), partition, position)
            .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
            .setMaxWaitMs(MAX_WAIT_MS)
            .setMaxBytes(maxBytes);
    client.call(
        node,
        ApiKeys.FETCH,
        PartitionFetch.VERSION,
        request,
        response -> {
          FetchResponseData.PartitionData data = PartitionFetch.data(response);
          Errors error = data == null ? Errors.NETWORK_EXCEPTION : Errors.forCode(data.errorCode());
          if (leader == null || error != Errors.NONE) {
            client.refresh();
          }
          if (data != null && error == Errors.NONE) {
            then.accept(history.onFetch(node, position, data));
          } else if (error == Errors.OFFSET_OUT_OF_RANGE
              && position < history.deletableOffset(partition)) {
            then.accept(new Delivery(List.of(), history.deletableOffset(partition)));
          } else if (error.exception() instanceof RetriableException) {
            client.after(MAX_PAUSE_MS, () -> then.accept(new Delivery(List.of(), position)));
          } else {
            history.onUnexpected("a read_committed Fetch at %d got %s".formatted(position, error));
          }
        });
  }
}
