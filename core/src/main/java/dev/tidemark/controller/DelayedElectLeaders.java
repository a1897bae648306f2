package dev.tidemark.controller;

import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Holds ElectLeaders responses until the partitions have leaders or the request times out, so that
 * the client's next Metadata request agrees with the response.
 */
final class DelayedElectLeaders {
  private final Timers timers;
  private final List<Waiting> waiting = new ArrayList<>();

  DelayedElectLeaders(Timers timers) {
    this.timers = timers;
  }

  /** Responds once all partitions in {@code outcome.moving()} have a leader. */
  void await(
      LeaderElection.Outcome outcome, long timeoutMs, Reply<ElectLeadersResponseData> reply) {
    if (outcome.moving().isEmpty()) {
      reply.succeed(outcome.response());
      return;
    }
    Waiting pending = new Waiting(outcome, reply);
    waiting.add(pending);
    pending.timer = timers.schedule(Math.max(0, timeoutMs), () -> timeOut(pending));
  }

  void onMetadataUpdate(MetadataDelta delta) {
    if (waiting.isEmpty() || delta.topicsDelta() == null) {
      return;
    }
    for (Waiting pending : List.copyOf(waiting)) {
      for (Uuid deleted : delta.topicsDelta().deletedTopicIds()) {
        pending.moving.keySet().removeIf(key -> key.topicId().equals(deleted));
      }
      for (TopicDelta topic : delta.topicsDelta().changedTopics().values()) {
        topic
            .partitionChanges()
            .forEach((index, state) -> {
              if (state.hasLeader()) {
                pending.onElected(new PartitionKey(topic.id(), index), state);
              }
            });
      }
      if (pending.moving.isEmpty()) {
        respond(pending);
      }
    }
  }

  /** Times out all requests. The next active controller completes the elections. */
  void onResigned() {
    List.copyOf(waiting).forEach(this::timeOut);
  }

  private void timeOut(Waiting pending) {
    pending
        .moving
        .values()
        .forEach(result ->
            result
                .setErrorCode(Errors.REQUEST_TIMED_OUT.code())
                .setErrorMessage("The old leader has not stopped yet; the election continues."));
    respond(pending);
  }

  private void respond(Waiting pending) {
    if (waiting.remove(pending)) {
      if (pending.timer != null) {
        pending.timer.cancel();
      }
      pending.reply.succeed(pending.response);
    }
  }

  /** A waiting request. */
  private static final class Waiting {
    final ElectLeadersResponseData response;
    final ElectionType type;
    final Map<PartitionKey, PartitionResult> moving;
    final Reply<ElectLeadersResponseData> reply;
    Timers.@Nullable Timer timer;

    Waiting(LeaderElection.Outcome outcome, Reply<ElectLeadersResponseData> reply) {
      this.response = outcome.response();
      this.type = outcome.type();
      this.moving = new TreeMap<>(outcome.moving());
      this.reply = reply;
    }

    void onElected(PartitionKey key, PartitionRegistration state) {
      PartitionResult result = moving.remove(key);
      if (result != null && type == ElectionType.PREFERRED && !state.hasPreferredLeader()) {
        result
            .setErrorCode(Errors.PREFERRED_LEADER_NOT_AVAILABLE.code())
            .setErrorMessage(
                "Broker %d was elected, because broker %d, the preferred leader, was behind or did not respond. Elect again once it has caught up"
                    .formatted(state.leader, state.replicas[0]));
      }
    }
  }
}
