package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.CheckedTopic;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.field.ExpectedEnd;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.ReadPointField;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/** The rules of the APIs that write, read and delete records. */
final class RecordRules {
  private RecordRules() {}

  static boolean produce(Request request, Permissions caller) {
    ProduceRequestData data = request.data(ProduceRequestData.class);
    // Like a mirror's batches, restored ones are not validated record by record.
    if (RestoreField.idIn(data) != null && !caller.allowsOnCluster(AclOperation.ALTER)) {
      return Filter.require(request, Errors.CLUSTER_AUTHORIZATION_FAILED);
    }
    if (ExpectedEnd.of(data) != null && !caller.allowsOnCluster(CLUSTER_ACTION)) {
      return Filter.require(request, Errors.CLUSTER_AUTHORIZATION_FAILED);
    }
    String id = data.transactionalId();
    if (isTransactional(data) && (id == null || !caller.allows(WRITE, TRANSACTIONAL_ID, id))) {
      return Filter.require(request, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }
    Function<TopicProduceData, Errors> verdict =
        topic -> {
          Errors error =
              CheckedTopic.usesIds(request.version())
                  ? caller.checkTopic(WRITE, topic.topicId())
                  : caller.check(WRITE, TOPIC, topic.name());
          return error == Errors.UNKNOWN_TOPIC_ID ? Errors.NONE : error; // the handler rejects it
        };
    Filter<ProduceResponseData> filter = new Filter<>(request, ProduceResponseData.class);
    if (data.acks() == 0) {
      // With acks=0 there is no response to amend, so the denied partitions have their records
      // removed. They then fail, which closes the connection after the permitted batches are
      // appended, as in Kafka.
      for (TopicProduceData topic : data.topicData()) {
        if (verdict.apply(topic) != Errors.NONE) {
          topic.partitionData().forEach(partition -> partition.setRecords(null));
        }
      }
    } else {
      var _ = filter.remove(data.topicData(), verdict, RecordRules::denyProduce);
    }
    data.topicData().forEach(topic -> CheckedTopic.mark(topic, request.version(), caller.topics()));
    return filter.admitIfAny(data.topicData());
  }

  private static boolean isTransactional(ProduceRequestData data) {
    for (TopicProduceData topic : data.topicData()) {
      for (PartitionProduceData partition : topic.partitionData()) {
        ByteBuffer records = ReceivedRequest.recordsOf(partition);
        if (records != null
            && records.remaining() >= BatchHeader.SIZE
            && new BatchHeader().wrap(records, records.position()).isTransactional()) {
          return true;
        }
      }
    }
    return false;
  }

  private static void denyProduce(ProduceResponseData to, TopicProduceData topic, Errors error) {
    TopicProduceResponse denied =
        new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
    for (PartitionProduceData partition : topic.partitionData()) {
      denied
          .partitionResponses()
          .add(
              new PartitionProduceResponse()
                  .setIndex(partition.index())
                  .setBaseOffset(-1)
                  .setErrorCode(error.code()));
    }
    to.responses().add(denied);
  }

  /**
   * Requires CLUSTER_ACTION for a fetch with a replica id, since such a fetch reads above the high
   * watermark and can advance it.
   */
  static boolean fetch(Request request, Permissions caller) {
    FetchRequestData data = request.data(FetchRequestData.class);
    boolean fromReplica = data.replicaId() >= 0 || data.replicaState().replicaId() >= 0;
    if (!fromReplica || caller.allowsOnCluster(CLUSTER_ACTION)) {
      return true;
    }
    FetchResponseData response = new FetchResponseData();
    for (FetchTopic topic : data.topics()) {
      response
          .responses()
          .add(
              new FetchableTopicResponse()
                  .setTopic(topic.topic())
                  .setTopicId(topic.topicId())
                  .setPartitions(
                      Filter.map(
                          topic.partitions(),
                          one ->
                              FetchResponse.partitionResponse(
                                  one.partition(), Errors.TOPIC_AUTHORIZATION_FAILED))));
    }
    request.respond(response);
    return false;
  }

  static boolean listOffsets(Request request, Permissions caller) {
    if (caller.hasOnCluster(CLUSTER_ACTION)) {
      return true;
    }
    List<ListOffsetsTopic> topics = request.data(ListOffsetsRequestData.class).topics();
    return new Filter<>(request, ListOffsetsResponseData.class)
        .remove(topics, topic -> checkListing(topic, caller), RecordRules::denyListing)
        .admitIfAny(topics);
  }

  /**
   * Requires CLUSTER_ACTION for a read point request, since it acts on behalf of a follower and can
   * steer consumers away from that follower. The same goes for a request for the producers.
   */
  private static Errors checkListing(ListOffsetsTopic topic, Permissions caller) {
    boolean forFollower =
        topic.partitions().stream()
            .anyMatch(partition ->
                ReadPointField.of(partition) != null
                    || PrivateField.EARLIER_PRODUCERS.isIn(partition));
    return forFollower && !caller.allowsOnCluster(CLUSTER_ACTION)
        ? Errors.TOPIC_AUTHORIZATION_FAILED
        : caller.check(DESCRIBE, TOPIC, topic.name());
  }

  private static void denyListing(
      ListOffsetsResponseData to, ListOffsetsTopic topic, Errors error) {
    List<ListOffsetsPartitionResponse> partitions =
        Filter.map(
            topic.partitions(),
            one ->
                new ListOffsetsPartitionResponse()
                    .setPartitionIndex(one.partitionIndex())
                    .setErrorCode(error.code()));
    to.topics().add(new ListOffsetsTopicResponse().setName(topic.name()).setPartitions(partitions));
  }

  static boolean offsetForLeaderEpoch(Request request, Permissions caller) {
    if (caller.hasOnCluster(CLUSTER_ACTION)) {
      return true;
    }
    var topics = request.data(OffsetForLeaderEpochRequestData.class).topics();
    return new Filter<>(request, OffsetForLeaderEpochResponseData.class)
        .remove(
            topics, topic -> caller.check(DESCRIBE, TOPIC, topic.topic()), RecordRules::denyEpoch)
        .admitIfAny(topics);
  }

  private static void denyEpoch(
      OffsetForLeaderEpochResponseData to, OffsetForLeaderTopic topic, Errors error) {
    List<EpochEndOffset> partitions =
        Filter.map(
            topic.partitions(),
            one -> new EpochEndOffset().setPartition(one.partition()).setErrorCode(error.code()));
    to.topics()
        .add(new OffsetForLeaderTopicResult().setTopic(topic.topic()).setPartitions(partitions));
  }

  static boolean deleteRecords(Request request, Permissions caller) {
    List<DeleteRecordsTopic> topics = request.data(DeleteRecordsRequestData.class).topics();
    return new Filter<>(request, DeleteRecordsResponseData.class)
        .remove(topics, topic -> caller.checkTopic(DELETE, topic.name()), RecordRules::denyDeletion)
        .admitIfAny(topics);
  }

  private static void denyDeletion(
      DeleteRecordsResponseData to, DeleteRecordsTopic topic, Errors error) {
    DeleteRecordsTopicResult denied = new DeleteRecordsTopicResult().setName(topic.name());
    for (DeleteRecordsPartition partition : topic.partitions()) {
      denied
          .partitions()
          .add(
              new DeleteRecordsPartitionResult()
                  .setPartitionIndex(partition.partitionIndex())
                  .setLowWatermark(-1)
                  .setErrorCode(error.code()));
    }
    to.topics().add(denied);
  }

  static boolean describeProducers(Request request, Permissions caller) {
    var topics = request.data(DescribeProducersRequestData.class).topics();
    return new Filter<>(request, DescribeProducersResponseData.class)
        .remove(
            topics,
            topic -> caller.check(READ, TOPIC, topic.name()),
            (response, topic, error) -> {
              List<PartitionResponse> partitions =
                  Filter.map(
                      topic.partitionIndexes(),
                      index ->
                          new PartitionResponse()
                              .setPartitionIndex(index)
                              .setErrorCode(error.code()));
              response
                  .topics()
                  .add(new TopicResponse().setName(topic.name()).setPartitions(partitions));
            })
        .admitIfAny(topics);
  }
}
