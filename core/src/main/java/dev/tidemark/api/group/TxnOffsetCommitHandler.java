package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.List;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;

/**
 * TxnOffsetCommit: offsets that take effect with their transaction (KIP-98, KIP-447). Topics are
 * identified by name, or by id from version 6 on; the coordinator gets both.
 */
public final class TxnOffsetCommitHandler implements RequestHandler {
  private static final short FIRST_VERSION_THAT_RETRIES_A_LOAD = 2;

  private final GroupCoordination groups;
  private final MetadataView view;

  public TxnOffsetCommitHandler(GroupCoordination groups, MetadataView view) {
    this.groups = groups;
    this.view = view;
  }

  @Override
  public void handle(Request request) {
    TxnOffsetCommitRequestData data = request.data(TxnOffsetCommitRequestData.class);
    groups.checkCapacityFor(data.groupId(), request.client().principalAndHost());
    boolean byId = TxnOffsetCommitResponse.useTopicIds(request.version());
    TxnOffsetCommitResponse.Builder response = TxnOffsetCommitResponse.newBuilder(byId);
    List<TxnOffsetCommitRequestTopic> known =
        data.topics().stream()
            .map(topic -> knownPartitions(topic, byId, response))
            .filter(topic -> !topic.partitions().isEmpty())
            .toList();
    if (known.isEmpty()) {
      request.respond(response.build().data());
      return;
    }
    if (data.producerId() < 0 || data.producerEpoch() < 0) {
      // A batch with a negative producer id or epoch cannot be written, and the coordinator would
      // mistake that error for a log failure.
      throw (data.producerId() < 0
              ? Errors.INVALID_PRODUCER_ID_MAPPING
              : Errors.INVALID_PRODUCER_EPOCH)
          .exception();
    }
    groups.checkOffsets(
        data.groupId(), known, topic -> topic.name(), topic -> topic.partitions(), request::spend);
    GroupResponder.whenDone(
        request,
        groups
            .coordinator()
            .commitTransactionalOffsets(
                request.context(), data.setTopics(known), BufferSupplier.NO_CACHING),
        result -> response.merge(forVersion(result, request.version())).build().data());
  }

  private TxnOffsetCommitRequestTopic knownPartitions(
      TxnOffsetCommitRequestTopic topic, boolean byId, TxnOffsetCommitResponse.Builder response) {
    TopicsImage topics = view.image().topics();
    TopicImage image = byId ? topics.getTopic(topic.topicId()) : topics.getTopic(topic.name());
    TxnOffsetCommitRequestTopic known =
        new TxnOffsetCommitRequestTopic()
            .setTopicId(image == null ? topic.topicId() : image.id())
            .setName(image == null ? topic.name() : image.name());
    Errors unknown =
        image == null && byId ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    for (TxnOffsetCommitRequestPartition partition : topic.partitions()) {
      if (image != null && image.partitions().containsKey(partition.partitionIndex())) {
        known.partitions().add(partition);
      } else {
        response.addPartition(known.topicId(), known.name(), partition.partitionIndex(), unknown);
      }
    }
    return known;
  }

  private static TxnOffsetCommitResponseData forVersion(
      TxnOffsetCommitResponseData result, short version) {
    if (version < FIRST_VERSION_THAT_RETRIES_A_LOAD) {
      result.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(partition -> partition.errorCode() == Errors.COORDINATOR_LOAD_IN_PROGRESS.code())
          .forEach(partition -> partition.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code()));
    }
    return result;
  }
}
