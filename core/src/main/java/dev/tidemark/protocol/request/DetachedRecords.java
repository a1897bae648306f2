package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Leaves a Produce request's records in its frame while the rest is copied and sliced, since a
 * frame may be larger than the free heap. In the copy, each partition's records are replaced by
 * their position and length.
 */
final class DetachedRecords {
  private static final int REFERENCE_BYTES = 2 * Integer.BYTES;

  private final ByteBuffer frame;
  private final ByteBuffer rest;

  /** Throws {@link RequestLimitException} if the request is too large even without its records. */
  DetachedRecords(Outline body, boolean flexible) {
    frame = body.bytes();
    List<Outline> partitions =
        body.children().stream().flatMap(topic -> topic.children().stream()).toList();
    int restBytes = body.all().remaining();
    for (Outline partition : partitions) {
      restBytes -= Math.max(0, readLength(partition.all(), flexible));
    }
    RequestSlices.checkBytes(restBytes);
    rest = ByteBuffer.allocate(restBytes + partitions.size() * REFERENCE_BYTES);
    int copied = body.start();
    for (Outline partition : partitions) {
      ByteBuffer fields = partition.all();
      int length = readLength(fields, flexible);
      if (length >= 0) {
        rest.put(frame.slice(copied, partition.start() + Integer.BYTES - copied));
        rest.put(OutlineReader.encodeLength(REFERENCE_BYTES, flexible));
        rest.putInt(fields.position()).putInt(length);
        copied = fields.position() + length;
      }
    }
    rest.put(frame.slice(copied, body.end() - copied)).flip();
  }

  /**
   * Skips a partition's index and returns the length of its records, which is negative for null.
   */
  private static int readLength(ByteBuffer partition, boolean flexible) {
    partition.position(partition.position() + Integer.BYTES);
    return flexible ? ByteUtils.readUnsignedVarint(partition) - 1 : partition.getInt();
  }

  /** The request's body without its records. */
  ByteBuffer rest() {
    return rest.duplicate();
  }

  /** Restores the records of a slice of {@link #rest}, and returns their size. */
  int attachTo(ProduceRequestData slice) {
    int bytes = 0;
    for (var topic : slice.topicData()) {
      for (var partition : topic.partitionData()) {
        ByteBuffer reference = ReceivedRequest.recordsOf(partition);
        if (reference != null) {
          ByteBuffer records = frame.slice(reference.getInt(), reference.getInt());
          partition.setRecords(MemoryRecords.readableRecords(records));
          bytes += records.remaining();
        }
      }
    }
    return bytes;
  }
}
