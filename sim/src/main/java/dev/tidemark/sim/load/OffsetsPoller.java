package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.GroupHistory;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Continuously fetches a group's committed offsets, as a monitoring tool does. */
public final class OffsetsPoller {
  private static final int FIND_VERSION = 4;
  private static final int OFFSETS_VERSION = 9;

  /** The longest pause between requests, per partition in the request. */
  private static final int MAX_PAUSE_MS = 40;

  private static final int NONE = -1;

  private final ClusterClient client;
  private final GroupHistory history;
  private final List<Integer> partitions;
  private int coordinator = NONE;
  private boolean requiresStable;

  /** Starts polling. */
  public OffsetsPoller(
      SimulatedCluster cluster, String topic, int partitions, GroupHistory history) {
    this.client = new ClusterClient(cluster, "offsets", topic);
    this.history = history;
    this.partitions = IntStream.range(0, partitions).boxed().toList();
    client.execute(this::poll);
  }

  private void poll() {
    if (coordinator == NONE) {
      client.call(
          client.anyNode(),
          ApiKeys.FIND_COORDINATOR,
          FIND_VERSION,
          new FindCoordinatorRequestData()
              .setKeyType((byte) 0)
              .setCoordinatorKeys(List.of(GroupMember.GROUP)),
          this::onCoordinator);
      return;
    }
    requiresStable = !requiresStable; // only with the flag does a fetch wait for pending writes
    List<Long> known = partitions.stream().map(history::known).toList();
    var topic =
        new OffsetFetchRequestData.OffsetFetchRequestTopics()
            .setName(client.topic())
            .setPartitionIndexes(partitions);
    var group =
        new OffsetFetchRequestData.OffsetFetchRequestGroup()
            .setGroupId(GroupMember.GROUP)
            .setTopics(List.of(topic));
    client.call(
        coordinator,
        ApiKeys.OFFSET_FETCH,
        OFFSETS_VERSION,
        new OffsetFetchRequestData().setRequireStable(requiresStable).setGroups(List.of(group)),
        response -> onOffsets(known, response));
  }

  private void scheduleNext() {
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS * partitions.size()), this::poll);
  }

  private void onCoordinator(@Nullable ApiMessage response) {
    if (response instanceof FindCoordinatorResponseData result
        && !result.coordinators().isEmpty()) {
      var one = result.coordinators().get(0);
      coordinator = one.errorCode() == Errors.NONE.code() ? one.nodeId() : NONE;
    }
    scheduleNext();
  }

  private void onOffsets(List<Long> known, @Nullable ApiMessage response) {
    if (response instanceof OffsetFetchResponseData result
        && result.groups().get(0).errorCode() == Errors.NONE.code()) {
      for (var topic : result.groups().get(0).topics()) {
        for (var one : topic.partitions()) {
          if (one.errorCode() == Errors.NONE.code()) {
            int partition = one.partitionIndex();
            long offset = Math.max(0, one.committedOffset());
            history.onOffsetFetched(client.name(), partition, offset, known.get(partition));
          }
        }
      }
    } else {
      coordinator = NONE;
    }
    scheduleNext();
  }
}
