package dev.tidemark.partition.request;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the log start offset, at most to the high watermark, and waits for the other replicas to
 * do so as well (KIP-107).
 */
final class RecordDeletion {
  private static final Logger LOG =
      LoggerFactory.getLogger("dev.tidemark.partition.RecordDeletion");
  private static final long TO_HIGH_WATERMARK = -1;

  private final Partitions partitions;
  private final Timers timers;

  RecordDeletion(Partitions partitions, Timers timers) {
    this.partitions = partitions;
    this.timers = timers;
  }

  DelayedDeleteRecords start(
      DeleteRecordsRequestData data, Consumer<DeleteRecordsResponseData> done) {
    DeleteRecordsResponseData response = new DeleteRecordsResponseData();
    DelayedDeleteRecords waiting = new DelayedDeleteRecords(timers, () -> done.accept(response));
    for (DeleteRecordsTopic topic : data.topics()) {
      DeleteRecordsTopicResult result = new DeleteRecordsTopicResult().setName(topic.name());
      for (DeleteRecordsPartition requested : topic.partitions()) {
        result.partitions().add(delete(topic.name(), requested, waiting));
      }
      response.topics().add(result);
    }
    waiting.await(data.timeoutMs());
    return waiting;
  }

  private DeleteRecordsPartitionResult delete(
      String topic, DeleteRecordsPartition requested, DelayedDeleteRecords waiting) {
    DeleteRecordsPartitionResult result =
        new DeleteRecordsPartitionResult()
            .setPartitionIndex(requested.partitionIndex())
            .setLowWatermark(-1);
    PartitionLeader partition = partitions.serving(topic, requested.partitionIndex());
    if (partition == null || partition.isStopped()) {
      return result.setErrorCode(partitions.missing(topic, requested.partitionIndex()).code());
    }
    if (Topic.isInternal(topic)) {
      return result.setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code());
    }
    if (!partition.log().config().delete()
        || partition.link().state() != TopicLink.State.WRITABLE) {
      return result.setErrorCode(Errors.POLICY_VIOLATION.code());
    }
    long highWatermark = partition.highWatermark();
    long newStart = requested.offset() == TO_HIGH_WATERMARK ? highWatermark : requested.offset();
    if (newStart < 0) {
      return result.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
    }
    try {
      long before = partition.log().logStartOffset();
      partition.deleteRecordsBelow(newStart);
      if (partition.log().logStartOffset() > before) {
        LOG.info(
            "[Log partition={}, dir={}] Incremented log start offset to {} due to client delete"
                + " records request",
            partition.log().id(),
            partition.log().dir().path(),
            partition.log().logStartOffset());
      }
      waiting.add(partition, newStart, result);
      return result;
    } catch (LogOffsetOutOfRangeException e) {
      return result.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
    } catch (IOException e) {
      partition.log().status().failureLog().warn("DeleteRecords", e);
      return result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
    }
  }
}
