package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.request.RequestedKeys;
import java.util.ArrayList;
import java.util.Collection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/** The rules of the APIs that create and delete topics and partitions. */
final class TopicRules {
  private TopicRules() {}

  static boolean create(Request request, Permissions caller) {
    var topics = request.data(CreateTopicsRequestData.class).topics();
    boolean mayCreateAll = caller.hasOnCluster(CREATE);
    return new Filter<>(request, CreateTopicsResponseData.class)
        .amend(response -> response.topics().forEach(topic -> hideConfigs(topic, caller)))
        .remove(
            topics,
            topic -> checkCreation(topic, caller, mayCreateAll),
            (response, topic, error) ->
                response
                    .topics()
                    .add(
                        new CreatableTopicResult()
                            .setName(topic.name())
                            .setErrorCode(error.code())
                            .setErrorMessage("Authorization failed.")))
        .admitIfAny(topics);
  }

  private static Errors checkCreation(
      CreateTopicsRequestData.CreatableTopic topic, Permissions caller, boolean mayCreateAll) {
    Errors error = mayCreateAll ? Errors.NONE : caller.check(CREATE, TOPIC, topic.name());
    return error == Errors.NONE
        ? ConfigAccessRules.checkGuarded(
            caller,
            topic.configs().stream().anyMatch(one -> TidemarkTopicKeys.isGuarded(one.name())))
        : error;
  }

  private static Errors checkAddition(String topic, Permissions caller) {
    Errors error = caller.check(ALTER, TOPIC, topic);
    return error == Errors.NONE
        ? ConfigAccessRules.checkGuarded(
            caller, TopicLink.of(caller.topicConfigs(topic)).isMirror())
        : error;
  }

  private static void hideConfigs(CreatableTopicResult topic, Permissions caller) {
    if (!caller.has(DESCRIBE_CONFIGS, TOPIC, topic.name())) {
      topic.setConfigs(new ArrayList<>()).setNumPartitions(-1).setReplicationFactor((short) -1);
      if (topic.errorCode() == Errors.NONE.code()) {
        topic.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
      }
    }
  }

  static boolean delete(Request request, Permissions caller) {
    if (caller.hasOnCluster(DELETE)) {
      return true;
    }
    DeleteTopicsRequestData data = request.data(DeleteTopicsRequestData.class);
    // Each version uses only one of the two lists.
    Collection<?> remaining = data.topics().isEmpty() ? data.topicNames() : data.topics();
    long byId = countUnnamed(data);
    Filter<DeleteTopicsResponseData> filter =
        new Filter<>(request, DeleteTopicsResponseData.class)
            .remove(
                data.topicNames(),
                name -> checkDeletion(name, caller),
                (response, name, error) -> denyDeletion(response, name, Uuid.ZERO_UUID, error))
            .remove(
                data.topics(),
                topic -> checkDeletion(topic, caller),
                (response, topic, error) ->
                    denyDeletion(response, visibleName(topic, caller), topic.topicId(), error));
    RequestedKeys.checkUnnamed(byId - countUnnamed(data));
    return filter.admitIfAny(remaining);
  }

  private static long countUnnamed(DeleteTopicsRequestData data) {
    return data.topics().stream().filter(topic -> !topic.topicId().equals(Uuid.ZERO_UUID)).count();
  }

  private static Errors checkDeletion(DeleteTopicState topic, Permissions caller) {
    boolean byId = !topic.topicId().equals(Uuid.ZERO_UUID);
    if (byId == (topic.name() != null)) {
      return Errors.INVALID_REQUEST;
    }
    if (!byId) {
      return checkDeletion(topic.name(), caller);
    }
    TopicImage known = caller.topics().getTopic(topic.topicId());
    return known == null ? Errors.UNKNOWN_TOPIC_ID : checkDeletion(known.name(), caller);
  }

  /** Reveals that a topic does not exist only to a caller who may describe it. */
  private static Errors checkDeletion(String name, Permissions caller) {
    Errors deletion = caller.check(DELETE, TOPIC, name);
    if (!caller.allows(DESCRIBE, TOPIC, name)) {
      return Errors.TOPIC_AUTHORIZATION_FAILED;
    }
    return deletion != Errors.NONE && caller.topics().getTopic(name) == null
        ? Errors.UNKNOWN_TOPIC_OR_PARTITION
        : deletion;
  }

  private static @Nullable String visibleName(DeleteTopicState topic, Permissions caller) {
    TopicImage known = caller.topics().getTopic(topic.topicId());
    return known != null && caller.has(DESCRIBE, TOPIC, known.name()) ? known.name() : topic.name();
  }

  private static void denyDeletion(
      DeleteTopicsResponseData to, @Nullable String name, Uuid id, Errors error) {
    DeletableTopicResult denial =
        new DeletableTopicResult().setName(name).setTopicId(id).setErrorCode(error.code());
    if (!to.responses().findAll(name).contains(denial)) {
      to.responses().add(denial);
    }
  }

  static boolean createPartitions(Request request, Permissions caller) {
    var topics = request.data(CreatePartitionsRequestData.class).topics();
    return new Filter<>(request, CreatePartitionsResponseData.class)
        .remove(
            topics,
            topic -> checkAddition(topic.name(), caller),
            (response, topic, error) ->
                response.setResults(
                    Filter.plus(
                        response.results(),
                        new CreatePartitionsTopicResult()
                            .setName(topic.name())
                            .setErrorCode(error.code()))))
        .admitIfAny(topics);
  }
}
