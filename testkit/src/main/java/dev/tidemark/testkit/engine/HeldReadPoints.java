package dev.tidemark.testkit.engine;

import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.field.ReadPointField;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Removes the read points of held partitions from the ListOffsets responses on one connection to a
 * leader, because they would advance the follower's high watermark. Used on the data shard.
 */
final class HeldReadPoints {
  private record Pending(short version, Map<TopicPartition, PartitionId> partitions) {}

  private final Predicate<PartitionId> isHeld;
  private final Map<Integer, Pending> pending = new HashMap<>();

  HeldReadPoints(Predicate<PartitionId> isHeld) {
    this.isHeld = isHeld;
  }

  void onRequest(OutboundFrame frame) {
    if (!Frames.isApi(frame, ApiKeys.LIST_OFFSETS)) {
      return;
    }
    ReceivedRequest request = ReceivedRequest.parse(Frames.body(frame));
    Map<TopicPartition, PartitionId> partitions = new HashMap<>();
    for (var topic : ((ListOffsetsRequestData) request.body().data()).topics()) {
      for (var query : topic.partitions()) {
        ReadPointField field = ReadPointField.of(query);
        if (field != null) {
          partitions.put(
              new TopicPartition(topic.name(), query.partitionIndex()),
              new PartitionId(field.topicId(), query.partitionIndex()));
        }
      }
    }
    pending.put(
        request.header().correlationId(), new Pending(request.header().apiVersion(), partitions));
  }

  InboundFrame onResponse(InboundFrame frame) {
    ByteBuffer bytes = frame.buffer().duplicate();
    int correlationId = bytes.getInt(bytes.position());
    Pending request = pending.remove(correlationId);
    if (request == null) {
      return frame;
    }
    var response =
        (ListOffsetsResponseData) Frames.response(ApiKeys.LIST_OFFSETS, request.version, bytes);
    for (var topic : response.topics()) {
      topic
          .partitions()
          .removeIf(point -> {
            PartitionId id =
                request.partitions.get(new TopicPartition(topic.name(), point.partitionIndex()));
            return id != null && isHeld.test(id);
          });
    }
    frame.release();
    return Frames.inbound(ApiKeys.LIST_OFFSETS, request.version, correlationId, response);
  }
}
