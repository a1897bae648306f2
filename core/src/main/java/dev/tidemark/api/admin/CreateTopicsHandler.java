package dev.tidemark.api.admin;

import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.OfflinePartitions;
import dev.tidemark.topic.SpaceForPartitions;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * CreateTopics: responds once the controller has committed the topics. Without free disk space,
 * nothing is created. If a new topic's partitions cannot be opened, the topic still exists, and the
 * response reports it as offline until the disk recovers.
 */
public final class CreateTopicsHandler implements RequestHandler {
  private final ControllerCalls controller;
  private final SpaceForPartitions freeSpace;
  private final OfflinePartitions partitions;

  public CreateTopicsHandler(
      ControllerCalls controller, SpaceForPartitions freeSpace, OfflinePartitions partitions) {
    this.controller = controller;
    this.freeSpace = freeSpace;
    this.partitions = partitions;
  }

  @Override
  public void handle(Request request) {
    CreateTopicsRequestData data = request.data(CreateTopicsRequestData.class);
    freeSpace.check(
        () ->
            controller.callFor(
                ForwardingHandler.clientOf(request),
                (active, reply) -> active.createTopics(data, reply),
                new CreationReply(request)),
        request::fail);
  }

  /** Handles the controller's reply, which arrives after this broker has applied the new topics. */
  private final class CreationReply implements Reply<CreateTopicsResponseData> {
    private final Request request;

    CreationReply(Request request) {
      this.request = request;
    }

    @Override
    public void succeed(CreateTopicsResponseData result) {
      partitions.afterCreation(() -> {
        result.topics().forEach(this::checkOnline);
        request.respond(result);
      });
    }

    private void checkOnline(CreatableTopicResult topic) {
      if (topic.errorCode() != Errors.NONE.code()) {
        return;
      }
      for (int partition = 0; partition < topic.numPartitions(); partition++) {
        String reason = partitions.offlineReason(topic.name(), partition);
        if (reason != null) {
          topic
              .setErrorCode(Errors.KAFKA_STORAGE_ERROR.code())
              .setErrorMessage(
                  "The topic was created, but "
                      + reason
                      + ". It becomes available when the disk recovers.");
          return;
        }
      }
    }

    @Override
    public void fail(Throwable cause) {
      request.fail(cause);
    }
  }
}
