package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.TaskHistory;
import dev.tidemark.sim.check.Violations;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * A member of a Streams group. It runs no code, but takes time to give up a task, and sometimes
 * leaves.
 */
public final class StreamsMember {
  private static final String GROUP = "mill";
  private static final String SUBTOPOLOGY = "0";
  private static final int HEARTBEAT_MS = 700;
  private static final int REBALANCE_MS = 20_000;
  private static final int LEAVE = -1;

  private final ClusterClient client;
  private final CoordinatorLink coordinator;
  private final TaskHistory history;
  private final Violations violations;
  private final Set<Integer> running = new TreeSet<>();
  private Set<Integer> assigned = Set.of();
  private int incarnation;
  private int epoch;
  private boolean quiet;

  public StreamsMember(
      SimulatedCluster cluster,
      String name,
      String topic,
      TaskHistory history,
      Violations violations) {
    this.client = new ClusterClient(cluster, name, topic);
    this.coordinator = new CoordinatorLink(client, GROUP);
    this.history = history;
    this.violations = violations;
    // A member also leaves if its first heartbeat, which creates the group, has failed.
    client.expect(Set.of(Errors.GROUP_ID_NOT_FOUND));
    client.execute(this::later);
  }

  /** Stops leaving the group. */
  public void quiesce() {
    quiet = true;
  }

  private String id() {
    return client.name() + "-" + incarnation;
  }

  private void later() {
    client.after(
        1 + client.randomness().nextInt(2 * HEARTBEAT_MS),
        () -> coordinator.whenFound(this::heartbeat));
  }

  private StreamsGroupHeartbeatRequestData request(int memberEpoch) {
    return new StreamsGroupHeartbeatRequestData()
        .setGroupId(GROUP)
        .setMemberId(id())
        .setMemberEpoch(memberEpoch);
  }

  private void heartbeat() {
    if (!quiet && epoch > 0 && client.randomness().chance(3)) {
      startOver();
      return;
    }
    if (client.randomness().chance(50)) {
      running.retainAll(assigned);
      history.onRunning(id(), running);
    }
    var request =
        request(epoch)
            .setStandbyTasks(List.of())
            .setWarmupTasks(List.of())
            .setActiveTasks(
                running.isEmpty()
                    ? List.of()
                    : List.of(
                        new TaskIds()
                            .setSubtopologyId(SUBTOPOLOGY)
                            .setPartitions(List.copyOf(running))));
    if (epoch == 0) {
      request
          .setRebalanceTimeoutMs(REBALANCE_MS)
          .setProcessId(id())
          .setClientTags(List.of())
          .setTopology(
              new Topology()
                  .setSubtopologies(
                      List.of(
                          new Subtopology()
                              .setSubtopologyId(SUBTOPOLOGY)
                              .setSourceTopics(List.of(client.topic()))
                              .setStateChangelogTopics(
                                  List.of(new TopicInfo().setName(GROUP + "-changelog"))))));
    }
    long sentAtMs = violations.nowMs();
    coordinator.call(
        ApiKeys.STREAMS_GROUP_HEARTBEAT,
        client.anyVersion(ApiKeys.STREAMS_GROUP_HEARTBEAT),
        request,
        response -> {
          if (response instanceof StreamsGroupHeartbeatResponseData result
              && result.errorCode() == Errors.NONE.code()) {
            onHeartbeat(result, sentAtMs);
          } else {
            if (response instanceof StreamsGroupHeartbeatResponseData result
                && result.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()) {
              violations.add(
                  Invariant.WRONG_ERROR, "the group of %s has disappeared".formatted(id()));
            }
            coordinator.forget();
            startOver();
          }
        });
  }

  private void onHeartbeat(StreamsGroupHeartbeatResponseData result, long sentAtMs) {
    history.onAlive(id(), sentAtMs);
    epoch = result.memberEpoch();
    if (result.activeTasks() != null) {
      assigned =
          result.activeTasks().stream()
              .flatMap(tasks -> tasks.partitions().stream())
              .collect(Collectors.toCollection(TreeSet::new));
      running.addAll(assigned);
      history.onRunning(id(), running);
    }
    later();
  }

  /** Joins under a new id, since an assignment may have been lost with a response. */
  private void startOver() {
    running.clear();
    assigned = Set.of();
    history.onRunning(id(), running);
    coordinator.call(ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, request(LEAVE), response -> later());
    incarnation++;
    epoch = 0;
  }
}
