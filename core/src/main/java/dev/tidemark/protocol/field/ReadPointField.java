package dev.tidemark.protocol.field;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.jspecify.annotations.Nullable;

/**
 * The tagged field with which a follower requests a partition's read point through ListOffsets.
 *
 * @param topicId needed because ListOffsets has only the name, which a later topic may reuse
 * @param round whether the leader must confirm its leadership with a confirmation round
 * @param missesBound whether the follower keeps rejecting consumers because it is too stale
 * @param matchesLeader false until a Fetch response in this epoch has included the partition
 */
public record ReadPointField(
    Uuid topicId, int followerId, boolean round, boolean missesBound, boolean matchesLeader) {
  private static final int BYTES = 23;

  public void addTo(ListOffsetsPartition partition) {
    ByteBuffer bytes =
        ByteBuffer.allocate(BYTES)
            .putLong(topicId.getMostSignificantBits())
            .putLong(topicId.getLeastSignificantBits())
            .putInt(followerId)
            .put((byte) (round ? 1 : 0))
            .put((byte) (missesBound ? 1 : 0))
            .put((byte) (matchesLeader ? 1 : 0));
    PrivateField.READ_POINT.put(partition, bytes.array());
  }

  /** Null for the request of an ordinary client. */
  public static @Nullable ReadPointField of(ListOffsetsPartition partition) {
    ByteBuffer bytes = PrivateField.READ_POINT.bufferIn(partition, BYTES);
    return bytes == null
        ? null
        : new ReadPointField(
            new Uuid(bytes.getLong(), bytes.getLong()),
            bytes.getInt(),
            bytes.get() != 0,
            bytes.get() != 0,
            bytes.get() != 0);
  }

  /**
   * Whether the client id requests read points. The client library uses its client id for this,
   * since it cannot send tagged fields.
   */
  public static boolean isImpliedBy(@Nullable String clientId) {
    return clientId != null && clientId.endsWith(PrivateName.READ_POINTS_CLIENT.text());
  }
}
