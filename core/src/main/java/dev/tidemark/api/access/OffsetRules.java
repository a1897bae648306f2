package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import dev.tidemark.acl.Permissions;
import dev.tidemark.network.Request;
import java.util.List;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/** The rules of the APIs for committed offsets: one permission on the group, one per topic. */
final class OffsetRules {
  private static final short FIRST_FETCH_VERSION_WITH_GROUPS = 8;

  private OffsetRules() {}

  static boolean commit(Request request, Permissions caller) {
    OffsetCommitRequestData data = request.data(OffsetCommitRequestData.class);
    boolean byId = OffsetCommitResponse.useTopicIds(request.version());
    return Filter.require(request, caller.check(READ, GROUP, data.groupId()))
        && new Filter<>(request, OffsetCommitResponseData.class)
            .remove(
                data.topics(),
                topic ->
                    byId
                        ? caller.checkTopic(READ, topic.topicId())
                        : caller.check(READ, TOPIC, topic.name()),
                OffsetRules::denyCommit)
            .admitIfAny(data.topics());
  }

  private static void denyCommit(
      OffsetCommitResponseData to, OffsetCommitRequestTopic topic, Errors error) {
    OffsetCommitResponseTopic denied =
        new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
    denied.setPartitions(
        Filter.map(
            topic.partitions(),
            one ->
                new OffsetCommitResponsePartition()
                    .setPartitionIndex(one.partitionIndex())
                    .setErrorCode(error.code())));
    to.setTopics(Filter.plus(to.topics(), denied));
  }

  static boolean commitInTransaction(Request request, Permissions caller) {
    TxnOffsetCommitRequestData data = request.data(TxnOffsetCommitRequestData.class);
    boolean byId = TxnOffsetCommitResponse.useTopicIds(request.version());
    return Filter.require(request, caller.check(WRITE, TRANSACTIONAL_ID, data.transactionalId()))
        && Filter.require(request, caller.check(READ, GROUP, data.groupId()))
        && new Filter<>(request, TxnOffsetCommitResponseData.class)
            .remove(
                data.topics(),
                topic ->
                    byId
                        ? caller.checkTopic(READ, topic.topicId())
                        : caller.check(READ, TOPIC, topic.name()),
                OffsetRules::denyTxnCommit)
            .admitIfAny(data.topics());
  }

  private static void denyTxnCommit(
      TxnOffsetCommitResponseData to, TxnOffsetCommitRequestTopic topic, Errors error) {
    TxnOffsetCommitResponseTopic denied =
        new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
    denied.setPartitions(
        Filter.map(
            topic.partitions(),
            one ->
                new TxnOffsetCommitResponsePartition()
                    .setPartitionIndex(one.partitionIndex())
                    .setErrorCode(error.code())));
    to.setTopics(Filter.plus(to.topics(), denied));
  }

  static boolean delete(Request request, Permissions caller) {
    OffsetDeleteRequestData data = request.data(OffsetDeleteRequestData.class);
    return Filter.require(request, caller.check(DELETE, GROUP, data.groupId()))
        && new Filter<>(request, OffsetDeleteResponseData.class)
            .remove(
                data.topics(),
                topic -> caller.check(READ, TOPIC, topic.name()),
                OffsetRules::denyDelete)
            .admit();
  }

  private static void denyDelete(
      OffsetDeleteResponseData to, OffsetDeleteRequestTopic topic, Errors error) {
    if (to.errorCode() != Errors.NONE.code()) {
      return;
    }
    OffsetDeleteResponseTopic denied = new OffsetDeleteResponseTopic().setName(topic.name());
    for (OffsetDeleteRequestPartition partition : topic.partitions()) {
      denied
          .partitions()
          .add(
              new OffsetDeleteResponsePartition()
                  .setPartitionIndex(partition.partitionIndex())
                  .setErrorCode(error.code()));
    }
    to.topics().add(denied);
  }

  static boolean fetch(Request request, Permissions caller) {
    OffsetFetchRequestData data = request.data(OffsetFetchRequestData.class);
    if (request.version() < FIRST_FETCH_VERSION_WITH_GROUPS) {
      return Filter.require(request, caller.check(DESCRIBE, GROUP, data.groupId()))
          && fetchOfOneGroup(request, data, caller);
    }
    Filter<OffsetFetchResponseData> filter =
        new Filter<>(request, OffsetFetchResponseData.class)
            .remove(
                data.groups(),
                group -> caller.check(DESCRIBE, GROUP, group.groupId()),
                (response, group, error) ->
                    response.setGroups(
                        Filter.plus(
                            response.groups(),
                            OffsetFetchResponse.groupError(group, error, request.version()))));
    boolean byId = OffsetFetchRequest.useTopicIds(request.version());
    for (int i = 0; i < data.groups().size(); i++) {
      int index =
          i; // by position, since the response keeps the order and a group may be named twice
      List<OffsetFetchRequestTopics> topics = data.groups().get(i).topics();
      if (topics == null) {
        filter.amend(response -> {
          OffsetFetchResponseGroup group = response.groups().get(index);
          group.setTopics(
              Filter.only(group.topics(), one -> caller.has(DESCRIBE, TOPIC, one.name())));
        });
      } else {
        filter.remove(
            topics,
            topic ->
                byId
                    ? caller.checkTopic(DESCRIBE, topic.topicId())
                    : caller.check(DESCRIBE, TOPIC, topic.name()),
            (response, topic, error) -> denyFetch(response.groups().get(index), topic, error));
      }
    }
    return filter
        .precheck(
            caller,
            response -> response.groups().stream().flatMap(group -> group.topics().stream()),
            topic -> caller.has(DESCRIBE, TOPIC, topic.name()))
        .admitIfAny(data.groups());
  }

  private static void denyFetch(
      OffsetFetchResponseGroup to, OffsetFetchRequestTopics topic, Errors error) {
    if (to.errorCode() != Errors.NONE.code()) {
      return;
    }
    OffsetFetchResponseTopics denied =
        new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
    denied.setPartitions(
        Filter.map(
            topic.partitionIndexes(),
            index ->
                new OffsetFetchResponsePartitions()
                    .setPartitionIndex(index)
                    .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                    .setErrorCode(error.code())));
    to.setTopics(Filter.plus(to.topics(), denied));
  }

  private static boolean fetchOfOneGroup(
      Request request, OffsetFetchRequestData data, Permissions caller) {
    Filter<OffsetFetchResponseData> filter = new Filter<>(request, OffsetFetchResponseData.class);
    if (data.topics() == null) {
      filter.precheck(
          caller,
          response -> response.topics().stream(),
          topic -> caller.has(DESCRIBE, TOPIC, topic.name()));
      filter.amend(response ->
          response.setTopics(
              Filter.only(response.topics(), topic -> caller.has(DESCRIBE, TOPIC, topic.name()))));
    } else {
      filter.remove(
          data.topics(),
          topic -> caller.check(DESCRIBE, TOPIC, topic.name()),
          OffsetRules::denyOldFetch);
    }
    return filter.admit();
  }

  private static void denyOldFetch(
      OffsetFetchResponseData to, OffsetFetchRequestTopic topic, Errors error) {
    if (to.errorCode() != Errors.NONE.code()) {
      return;
    }
    OffsetFetchResponseTopic denied = new OffsetFetchResponseTopic().setName(topic.name());
    denied.setPartitions(
        Filter.map(
            topic.partitionIndexes(),
            index ->
                new OffsetFetchResponsePartition()
                    .setPartitionIndex(index)
                    .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                    .setErrorCode(error.code())));
    to.setTopics(Filter.plus(to.topics(), denied));
  }
}
