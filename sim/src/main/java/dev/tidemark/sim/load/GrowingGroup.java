package dev.tidemark.sim.load;

import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * A group that commits only in the first partition of a topic that keeps growing. It must start
 * every added partition at offset 0, whichever coordinator it asks, and however early.
 */
public final class GrowingGroup {
  /** Starts with one partition, and has no records. */
  public static final String TOPIC = "delta";

  private static final String GROUP = "surveyors";
  private static final int MAX_PARTITIONS = 4;
  private static final int MAX_PAUSE_MS = 600;
  private static final int PERCENT_ADDITIONS = 2;
  private static final int FETCH_VERSION = 7;
  private static final int CREATE_VERSION = 3;

  private final ClusterClient client;
  private final Violations violations;
  private int partitions = 1;
  private boolean hasCommitted;
  private boolean stopped;

  public GrowingGroup(SimulatedCluster cluster) {
    this.client = new ClusterClient(cluster, "growing-group", TOPIC);
    this.violations = cluster.violations;
    client.execute(this::next);
  }

  public void stop() {
    stopped = true;
  }

  private void next() {
    if (stopped) {
      return;
    }
    client.after(client.randomness().nextInt(MAX_PAUSE_MS), this::next);
    if (!hasCommitted || client.randomness().chance(30)) {
      client.call(
          client.anyNode(),
          ApiKeys.OFFSET_COMMIT,
          Requests.COMMIT_VERSION,
          Requests.commit(GROUP, TOPIC, 0, 0),
          response -> hasCommitted |= !ResponseErrors.any(response));
    } else if (partitions < MAX_PARTITIONS && client.randomness().chance(PERCENT_ADDITIONS)) {
      var request =
          AdminRequests.createPartitions(TOPIC, ++partitions).setTimeoutMs(Requests.WAIT_MS);
      client.sendOnly(client.anyNode(), ApiKeys.CREATE_PARTITIONS, CREATE_VERSION, request);
    } else {
      fetch();
    }
  }

  private void fetch() {
    var topic =
        new OffsetFetchRequestTopic()
            .setName(TOPIC)
            .setPartitionIndexes(IntStream.range(0, partitions).boxed().toList());
    var request = new OffsetFetchRequestData().setGroupId(GROUP).setTopics(List.of(topic));
    int node = client.anyNode();
    client.call(
        node,
        ApiKeys.OFFSET_FETCH,
        FETCH_VERSION,
        request,
        response -> {
          if (response instanceof OffsetFetchResponseData fetched
              && fetched.errorCode() == Errors.NONE.code()) {
            var offsets = fetched.topics().getFirst().partitions();
            // Whether the first offset lasts is the matter of other checks.
            if (offsets.getFirst().committedOffset() == 0
                && offsets.stream().anyMatch(one -> one.committedOffset() != 0)) {
              violations.add(
                  Invariant.NOTHING_SKIPPED,
                  "node %d has no offset for an added partition: %s".formatted(node, offsets));
            }
          }
        });
  }
}
