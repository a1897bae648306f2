package dev.tidemark.topic;

import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Reply;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;

/** Creates topics through the active controller. Owned by the data shard. */
@FunctionalInterface
public interface TopicCreator {
  /** Replies once the topics are in this node's metadata. */
  void create(CreateTopicsRequestData request, Reply<CreateTopicsResponseData> reply);

  /** Calls the controller in this process. */
  static TopicCreator of(ControllerCalls controller) {
    return (request, reply) ->
        controller.call((active, done) -> active.createTopics(request, done), reply);
  }
}
