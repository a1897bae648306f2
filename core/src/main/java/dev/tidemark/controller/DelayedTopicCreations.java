package dev.tidemark.controller;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.liveness.BrokerLiveness;
import dev.tidemark.controller.liveness.RecentRemovals;
import dev.tidemark.controller.loop.AdminOperation;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.controller.topic.TopicCreation;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.RejectedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays CreateTopics while a broker may still serve a deleted topic of the same name. Clients
 * address partitions by name, so the new topic would have a second leader. The wait ends when every
 * broker has acknowledged the deletion, or is fenced and without a lease.
 */
final class DelayedTopicCreations {
  private static final Logger LOG = LoggerFactory.getLogger(DelayedTopicCreations.class);
  private static final long CHECK_MS = 10;
  private static final int MAX_WAITING = 1_000;

  private final DecisionLoop loop;
  private final TopicCreation creation;
  private final RecentRemovals removals;
  private final BrokerLiveness liveness;
  private final Clock clock;
  private final Timers timers;
  private final List<Call> waiting = new ArrayList<>();

  DelayedTopicCreations(
      DecisionLoop loop,
      TopicCreation creation,
      RecentRemovals removals,
      BrokerLiveness liveness,
      Shard control) {
    this.loop = loop;
    this.creation = creation;
    this.removals = removals;
    this.liveness = liveness;
    this.clock = control.clock();
    this.timers = control.timers();
  }

  void create(CreateTopicsRequestData request, Reply<CreateTopicsResponseData> reply) {
    new Call(request, reply).submit();
  }

  private void check() {
    List<Call> due =
        waiting.stream().filter(call -> !loop.isActive() || !call.isBlocked(loop.image())).toList();
    waiting.removeAll(due);
    if (!waiting.isEmpty()) {
      timers.schedule(CHECK_MS, this::check);
    }
    if (loop.isActive()) {
      due.forEach(Call::warnOfSilentBrokers);
    }
    due.forEach(Call::submit);
  }

  /** One request. An empty result means that it has to wait. */
  private final class Call implements Reply<Optional<CreateTopicsResponseData>> {
    private final CreateTopicsRequestData request;
    private final Reply<CreateTopicsResponseData> reply;
    private long deletionOffset = RecentRemovals.NONE;

    Call(CreateTopicsRequestData request, Reply<CreateTopicsResponseData> reply) {
      this.request = request;
      this.reply = reply;
    }

    void submit() {
      loop.decideForClient(
          new AdminOperation<>(
              ClientReply.clientOf(reply), AdminOperation.Kind.CREATE_TOPICS, this::decide, this));
    }

    private Decision<Optional<CreateTopicsResponseData>> decide(MetadataImage image) {
      deletionOffset =
          request.topics().stream()
              .filter(topic -> image.topics().getTopic(topic.name()) == null)
              .mapToLong(topic -> removals.deletionOffset(topic.name()))
              .max()
              .orElse(RecentRemovals.NONE);
      if (request.validateOnly() || !isBlocked(image)) {
        Decision<CreateTopicsResponseData> created = creation.decide(image, request);
        return new Decision<>(created.records(), Optional.ofNullable(created.response()));
      }
      if (waiting.size() >= MAX_WAITING) {
        throw new RejectedException(
            Errors.THROTTLING_QUOTA_EXCEEDED,
            "%d requests are waiting for brokers to apply the deletion of a topic; try again."
                .formatted(MAX_WAITING));
      }
      return Decision.of(Optional.empty());
    }

    void warnOfSilentBrokers() {
      List<Integer> silent =
          liveness.brokers().stream()
              .filter(id -> liveness.appliedOffset(id) < deletionOffset)
              .toList();
      SilentReplicas.warnings(silent, request.topics().stream().map(topic -> topic.name()).toList())
          .forEach(LOG::warn);
    }

    boolean isBlocked(MetadataImage image) {
      return deletionOffset != RecentRemovals.NONE
          && liveness.mayServeBefore(image, deletionOffset, clock.monotonicMs());
    }

    @Override
    public void succeed(Optional<CreateTopicsResponseData> response) {
      if (response.isPresent()) {
        reply.succeed(response.get());
        return;
      }
      if (waiting.isEmpty()) {
        timers.schedule(CHECK_MS, DelayedTopicCreations.this::check);
      }
      waiting.add(this);
    }

    @Override
    public void fail(Throwable cause) {
      reply.fail(cause);
    }
  }
}
