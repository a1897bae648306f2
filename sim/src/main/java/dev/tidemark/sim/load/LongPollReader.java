package dev.tidemark.sim.load;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.LeaderObservation;
import dev.tidemark.sim.check.PartitionHistory;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Sends long-polling Fetch requests, with the leader epoch, to one node for the partitions that it
 * leads. A node that has neither its lease nor a recent round must not send a successful response.
 */
public final class LongPollReader {
  private static final int MIN_WAIT_MS = 4_000;
  private static final int MAX_EXTRA_WAIT_MS = 8_000;
  private static final int UNREACHABLE_BYTES = 1 << 24;
  private static final int MAX_PAUSE_MS = 200;

  /** The age of a round that still allows a Fetch, with an allowance for clock drift. */
  private static final int RECENT_ROUND_MS = 3_010;

  private final ClusterClient client;
  private final ClusterNode node;
  private final List<PartitionHistory> histories;

  /** Starts fetching; {@code histories} has one entry per partition, in order. */
  public LongPollReader(
      SimulatedCluster cluster, ClusterNode node, String topic, List<PartitionHistory> histories) {

    this.client = new ClusterClient(cluster, "patient" + node.id(), topic);
    this.node = node;
    this.histories = histories;
    client.execute(this::fetch);
  }

  private void scheduleNext() {
    client.refresh();
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::fetch);
  }

  private void fetch() {
    int partition = client.randomness().nextInt(histories.size());
    Integer leader = client.leaderOf(partition);
    if (leader == null || leader != node.id()) {
      scheduleNext();
      return;
    }
    int epoch = client.epochOf(partition);
    long end = histories.get(partition).acknowledgedEnd();
    FetchRequestData request = PartitionFetch.request(client.topic(), partition, end);
    int waitMs = MIN_WAIT_MS + client.randomness().nextInt(MAX_EXTRA_WAIT_MS);
    request.setMaxWaitMs(waitMs).setMinBytes(UNREACHABLE_BYTES).setMaxBytes(UNREACHABLE_BYTES);
    request.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(epoch);
    client.call(
        leader,
        ApiKeys.FETCH,
        PartitionFetch.VERSION,
        request,
        waitMs + ClusterClient.TIMEOUT_MS,
        response -> {
          onResponse(partition, epoch, response);
          scheduleNext();
        });
  }

  private void onResponse(int partition, int epoch, @Nullable ApiMessage response) {
    FetchResponseData.PartitionData data = PartitionFetch.data(response);
    if (data != null && data.errorCode() == Errors.NONE.code()) {
      long sentNs = client.requireLeader(node.id(), histories.get(partition), RECENT_ROUND_MS);
      histories
          .get(partition)
          .onLeaderResponse(
              new LeaderObservation(
                  node.id(), epoch, LeaderObservation.NO_END, sentNs, client.nowNs()));
    }
  }
}
