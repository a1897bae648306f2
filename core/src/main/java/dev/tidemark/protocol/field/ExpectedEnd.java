package dev.tidemark.protocol.field;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Makes a Produce request conditional: the leader appends the batch only in this leader epoch and
 * at this offset. Together with the request's topic id, they identify all that the log holds.
 */
public record ExpectedEnd(int leaderEpoch, long endOffset) {
  /** The Produce version to send, which has topic ids. */
  public static final short VERSION = 13;

  /** The error if the log ends elsewhere. Nothing was written. */
  public static final Errors MISMATCH = Errors.INVALID_UPDATE_VERSION;

  private static final int BYTES = Integer.BYTES + Long.BYTES;

  /** A request with acks=all for a topic's first partition. */
  public ProduceRequestData request(Uuid topicId, MemoryRecords batch, int timeoutMs) {
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(timeoutMs);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setTopicId(topicId)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    PrivateField.EXPECTED_END.put(
        request, ByteBuffer.allocate(BYTES).putInt(leaderEpoch).putLong(endOffset).array());
    return request;
  }

  /** Null for a producer's request. */
  public static @Nullable ExpectedEnd of(ProduceRequestData request) {
    ByteBuffer bytes = PrivateField.EXPECTED_END.bufferIn(request, BYTES);
    return bytes == null ? null : new ExpectedEnd(bytes.getInt(), bytes.getLong());
  }
}
