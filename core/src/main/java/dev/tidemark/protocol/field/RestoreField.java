package dev.tidemark.protocol.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Marks a Produce request whose batches come from a backup, and keep their offsets. The base offset
 * in its response is the partition's log end offset. See
 * docs/internals/decisions/0053-online-backups.md.
 */
public final class RestoreField {
  /** The topic config with the id of the one restore that may write to the topic. */
  public static final String CONFIG = "tidemark.restore";

  /** The Produce version to send, which names topics. */
  public static final short VERSION = 12;

  /** Ends the id of a restore of a whole cluster. */
  public static final String CLUSTER_SCOPE = ".cluster";

  private RestoreField() {}

  public static boolean isOfCluster(String restoreId) {
    return restoreId.endsWith(CLUSTER_SCOPE);
  }

  /** Without batches, the request only asks for the log end offset. */
  public static ProduceRequestData request(
      String restoreId, TopicPartition partition, ByteBuffer batches, int timeoutMs) {
    var data =
        new PartitionProduceData()
            .setIndex(partition.partition())
            .setRecords(MemoryRecords.readableRecords(batches.slice()));
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(timeoutMs);
    request
        .topicData()
        .add(new TopicProduceData().setName(partition.topic()).setPartitionData(List.of(data)));
    PrivateField.RESTORE.put(request, restoreId.getBytes(UTF_8));
    return request;
  }

  /** Null for a producer's request. */
  public static @Nullable String idIn(ProduceRequestData request) {
    byte[] id = PrivateField.RESTORE.bytesIn(request);
    return id == null ? null : new String(id, UTF_8);
  }
}
