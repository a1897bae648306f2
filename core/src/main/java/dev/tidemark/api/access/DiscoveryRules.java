package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.field.FilteredField;
import dev.tidemark.protocol.request.KeyedCollections;
import dev.tidemark.protocol.request.RequestedKeys;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/** The rules of the APIs that find brokers, topics and coordinators. Anyone may list brokers. */
final class DiscoveryRules {
  private static final short FIRST_METADATA_VERSION_BY_ID = 12;
  private static final short FIRST_VERSION_WITH_SEVERAL_KEYS = 4;

  private DiscoveryRules() {}

  /**
   * Authorizes a Metadata request. Two checks are left to the handler: the permission to
   * auto-create a topic, since the handler decides whether to create it, and the filtering of a
   * listing of all topics, which spans several events.
   */
  static boolean metadata(Request request, Permissions caller) {
    Filter<MetadataResponseData> filter = new Filter<>(request, MetadataResponseData.class);
    MetadataRequestData data = request.data(MetadataRequestData.class);
    boolean all = ((MetadataRequest) request.body()).isAllTopics();
    filter.amend(response -> {
      FilteredField.respond(
          data,
          response,
          () ->
              !caller.topics().topicsByName().keySet().stream()
                  .allMatch(name -> caller.has(DESCRIBE, TOPIC, name)));
      // In version 0, a request whose topics were all removed reads as a request for all
      // topics.
      if (!all && data.topics().isEmpty()) {
        response.topics().clear();
      }
      if (!all) {
        response.topics().forEach(topic -> AuthorizedOperations.grant(topic, caller));
      }
      response.setClusterAuthorizedOperations(
          onCluster(response.clusterAuthorizedOperations(), caller));
    });
    if (!all) {
      long byId = countIds(data);
      filter.remove(
          data.topics(),
          topic -> checkDescribe(topic, request.version(), caller),
          (response, topic, error) ->
              response
                  .topics()
                  .add(
                      new MetadataResponseTopic()
                          .setName(topic.name())
                          .setTopicId(topic.topicId())
                          .setErrorCode(error.code())));
      RequestedKeys.checkUnnamed(byId - countIds(data));
    }
    return filter.admit();
  }

  private static long countIds(MetadataRequestData data) {
    return data.topics().stream().filter(topic -> !topic.topicId().equals(Uuid.ZERO_UUID)).count();
  }

  private static Errors checkDescribe(
      MetadataRequestTopic topic, short version, Permissions caller) {
    if (topic.name() != null && topic.topicId().equals(Uuid.ZERO_UUID)) {
      return caller.check(DESCRIBE, TOPIC, topic.name());
    }
    if (version < FIRST_METADATA_VERSION_BY_ID) {
      throw new InvalidRequestException(
          "Topics must be named, without an id, in version " + version);
    }
    topic.setName(null); // the id takes precedence, so the handler must ignore the name
    return caller.checkTopic(DESCRIBE, topic.topicId());
  }

  static boolean describeTopicPartitions(Request request, Permissions caller) {
    DescribeTopicPartitionsRequestData data =
        request.data(DescribeTopicPartitionsRequestData.class);
    if (data.topics().isEmpty()) {
      // Filtering the response instead would leave a hidden topic's name in the cursor.
      data.setTopics(
          Filter.map(
              Filter.only(
                  caller.topics().topicsByName().keySet(),
                  name -> caller.has(DESCRIBE, TOPIC, name)),
              name -> new TopicRequest().setName(name)));
      if (data.topics().isEmpty()) {
        request.respond(new DescribeTopicPartitionsResponseData());
        return false;
      }
    }
    int named = data.topics().size();
    return new Filter<>(request, DescribeTopicPartitionsResponseData.class)
        .precheck(caller, response -> response.topics().stream(), topic -> granted(topic, caller))
        .amend(response -> {
          KeyedCollections.reserve(response.topics(), named);
          for (DescribeTopicPartitionsResponseTopic topic : response.topics()) {
            topic.setTopicAuthorizedOperations(granted(topic, caller));
          }
        })
        .remove(
            data.topics(),
            topic -> caller.check(DESCRIBE, TOPIC, topic.name()),
            (response, topic, error) ->
                response
                    .topics()
                    .add(
                        new DescribeTopicPartitionsResponseTopic()
                            .setName(topic.name())
                            .setErrorCode(error.code())))
        .admitIfAny(data.topics());
  }

  private static int granted(DescribeTopicPartitionsResponseTopic topic, Permissions caller) {
    return AuthorizedOperations.granted(
        topic.topicAuthorizedOperations(), caller, TOPIC, topic.name());
  }

  static boolean describeBrokers(Request request, Permissions caller) {
    return new Filter<>(request, DescribeClusterResponseData.class)
        .amend(response ->
            response.setClusterAuthorizedOperations(
                onCluster(response.clusterAuthorizedOperations(), caller)))
        .admit();
  }

  static boolean describeControllers(Request request, Permissions caller) {
    return AccessRule.cluster(ALTER).admit(request, caller) && describeBrokers(request, caller);
  }

  private static int onCluster(int operations, Permissions caller) {
    return operations == AuthorizedOperations.OMITTED || caller.hasOnCluster(DESCRIBE)
        ? AuthorizedOperations.granted(operations, caller, CLUSTER, Resource.CLUSTER_NAME)
        : 0;
  }

  static boolean findCoordinator(Request request, Permissions caller) {
    FindCoordinatorRequestData data = request.data(FindCoordinatorRequestData.class);
    if (data.keyType() == CoordinatorType.SHARE.id()) { // only brokers call share coordinators
      return AccessRule.cluster(AclOperation.CLUSTER_ACTION).admit(request, caller);
    }
    ResourceType type =
        data.keyType() == CoordinatorType.TRANSACTION.id()
            ? ResourceType.TRANSACTIONAL_ID
            : ResourceType.GROUP;
    if (request.version() < FIRST_VERSION_WITH_SEVERAL_KEYS) {
      return Filter.require(request, caller.check(DESCRIBE, type, data.key()));
    }
    // The handler would needlessly create the internal topic.
    if (data.coordinatorKeys().isEmpty()) {
      request.respond(new FindCoordinatorResponseData());
      return false;
    }
    return new Filter<>(request, FindCoordinatorResponseData.class)
        .remove(
            data.coordinatorKeys(),
            key -> caller.check(DESCRIBE, type, key),
            (response, key, error) ->
                response.setCoordinators(
                    Filter.plus(
                        response.coordinators(),
                        new Coordinator()
                            .setKey(key)
                            .setErrorCode(error.code())
                            .setNodeId(-1)
                            .setPort(-1))))
        .admitIfAny(data.coordinatorKeys());
  }
}
