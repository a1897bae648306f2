package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** An admin client that periodically deletes the older records of one partition. */
public final class Pruner {

  private static final int MAX_PAUSE_MS = 4_000;

  private final ClusterClient client;
  private final int partition;
  private final PartitionHistory history;
  private boolean stopping;

  /** Starts deleting. */
  public Pruner(SimulatedCluster cluster, String topic, int partition, PartitionHistory history) {
    this.client = new ClusterClient(cluster, "pruner", topic);
    this.partition = partition;
    this.history = history;
    client.execute(this::scheduleNext);
  }

  public void stop() {
    stopping = true;
  }

  private void scheduleNext() {
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::checkLogStart);
  }

  private void delete() {
    Integer leader = client.leaderOf(partition);
    long end = history.acknowledgedEnd();
    client.refresh();
    if (stopping) {
      return;
    }
    if (leader == null || end == 0) {
      scheduleNext();
      return;
    }
    long offset = 1L + client.randomness().nextInt((int) end);
    history.mayDeleteBelow(offset);
    DeleteRecordsRequestData request = Requests.deleteBelow(client.topic(), partition, offset);
    client.call(
        leader,
        ApiKeys.DELETE_RECORDS,
        Requests.DELETE_VERSION,
        request,
        response -> onResponse(offset, response));
  }

  private void onResponse(long offset, @Nullable ApiMessage response) {
    if (response instanceof DeleteRecordsResponseData data
        && data.topics().find(client.topic()).partitions().find(partition).errorCode()
            == Errors.NONE.code()) {
      history.deletedBelow(offset);
    }
    scheduleNext();
  }

  /**
   * Checks that no earlier deletion was undone. This runs before each deletion, which would
   * otherwise hide the problem.
   */
  private void checkLogStart() {
    Integer leader = client.leaderOf(partition);
    if (leader == null) {
      delete();
      return;
    }
    EarliestOffset.lookUp(
        client,
        leader,
        partition,
        start -> {
          if (start >= 0) {
            history.sawLogStart(start);
          }
          delete();
        });
  }
}
