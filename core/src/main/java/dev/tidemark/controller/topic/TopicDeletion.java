package dev.tidemark.controller.topic;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.request.RequestedKeys;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Decides DeleteTopics, by name or by id. */
public final class TopicDeletion {
  private final boolean enabled;

  public TopicDeletion(boolean enabled) {
    this.enabled = enabled;
  }

  public Decision<DeleteTopicsResponseData> decide(
      MetadataImage image, DeleteTopicsRequestData request) {
    List<DeleteTopicState> requested = new ArrayList<>(request.topics());
    request.topicNames().forEach(name -> requested.add(new DeleteTopicState().setName(name)));
    RequestedKeys.checkUnnamed(
        requested.stream()
            .filter(state -> !state.topicId().equals(Uuid.ZERO_UUID))
            .filter(state ->
                !enabled
                    || state.name() != null
                    || image.topics().getTopic(state.topicId()) == null)
            .count());
    List<ApiMessageAndVersion> records = new ArrayList<>();
    DeleteTopicsResponseData response = new DeleteTopicsResponseData();
    Set<Uuid> duplicates = duplicates(image, requested);
    Set<Uuid> handled = new HashSet<>();
    for (DeleteTopicState state : requested) {
      DeletableTopicResult result =
          new DeletableTopicResult().setName(state.name()).setTopicId(state.topicId());
      try {
        TopicImage topic = find(image, state);
        if (!handled.add(topic.id())) {
          continue;
        }
        if (duplicates.contains(topic.id())) {
          throw new RejectedException(Errors.INVALID_REQUEST, "Duplicate topic.");
        }
        records.add(
            new ApiMessageAndVersion(new RemoveTopicRecord().setTopicId(topic.id()), (short) 0));
        records.addAll(DefaultReplicaMarks.set(image, topic.id(), DefaultReplicaMarks.NONE));
        records.addAll(excludeFromLink(image, topic.name()));
        result.setName(topic.name()).setTopicId(topic.id());
      } catch (RejectedException e) {
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
      if (!response.responses().findAll(result.name()).contains(result)) {
        response.responses().add(result);
      }
    }
    return new Decision<>(records, response);
  }

  /** Keeps a link from bringing a promoted topic back with the source's old records. */
  private static List<ApiMessageAndVersion> excludeFromLink(MetadataImage image, String topic) {
    TopicLink link = LinkConfig.ofTopic(image, topic);
    if (link.state() != TopicLink.State.WRITABLE
        || link.origins().isEmpty()
        || !LinkConfig.all(image).containsKey(link.name())) {
      return List.of();
    }
    ConfigRecord record =
        new ConfigRecord()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName("")
            .setName(LinkConfig.key(link.name(), LinkConfig.DELETED + topic))
            .setValue(link.origins().get(0).toString());
    return List.of(new ApiMessageAndVersion(record, (short) 0));
  }

  /** The topics that are named more than once, by name or by id: none of them is deleted. */
  private static Set<Uuid> duplicates(MetadataImage image, List<DeleteTopicState> requested) {
    Set<Uuid> seen = new HashSet<>();
    Set<Uuid> duplicates = new HashSet<>();
    for (DeleteTopicState state : requested) {
      TopicImage topic =
          state.name() == null
              ? image.topics().getTopic(state.topicId())
              : image.topics().getTopic(state.name());
      if (topic != null && !seen.add(topic.id())) {
        duplicates.add(topic.id());
      }
    }
    return duplicates;
  }

  private TopicImage find(MetadataImage image, DeleteTopicState state) {
    if (!enabled) {
      throw new RejectedException(
          Errors.TOPIC_DELETION_DISABLED,
          "Topic deletion is disabled: set delete.topic.enable=true in server.properties.");
    }
    boolean byId = !state.topicId().equals(Uuid.ZERO_UUID);
    if (byId == (state.name() != null)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          byId
              ? "Specify a topic either by name or by id, not both."
              : "Neither topic name nor id were specified.");
    }
    TopicImage topic =
        byId ? image.topics().getTopic(state.topicId()) : image.topics().getTopic(state.name());
    if (topic == null) {
      throw byId
          ? new RejectedException(
              Errors.UNKNOWN_TOPIC_ID, "There is no topic with id " + state.topicId())
          : new RejectedException(
              Errors.UNKNOWN_TOPIC_OR_PARTITION,
              "There is no topic with the name '" + state.name() + "'.");
    }
    return topic;
  }
}
