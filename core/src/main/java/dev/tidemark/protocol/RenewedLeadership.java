package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterPartitionRequestData.PartitionData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * The tagged field of AlterPartition with which a leader requests a new leader epoch, because its
 * log was closed and may have lost unsynced records. Kafka's controllers skip it. With an empty
 * ISR, the request comes from any replica that has lost its records, and removes that replica from
 * the ISR and the ELR.
 *
 * <p>Two more fields qualify the request. A controller that skips them treats the sender's log as
 * incomplete and keeps its followers electable, which is equally safe.
 */
public final class RenewedLeadership {
  private static final int TAG = 10_000;
  private static final int INTACT_TAG = 10_001;
  private static final int PEERS_TAG = 10_002;

  private RenewedLeadership() {}

  /** Marks the request as one for a new leader epoch rather than an ISR change, and returns it. */
  public static PartitionData mark(PartitionData request) {
    request.unknownTaggedFields().add(new RawTaggedField(TAG, new byte[0]));
    return request;
  }

  public static boolean isRequested(PartitionData request) {
    return has(request, TAG);
  }

  /**
   * Marks that no record is known to be lost: for a renewal, the log has reopened complete; for a
   * withdrawal, it still may.
   */
  public static void markIntact(PartitionData request) {
    request.unknownTaggedFields().add(new RawTaggedField(INTACT_TAG, new byte[0]));
  }

  public static boolean isIntact(PartitionData request) {
    return has(request, INTACT_TAG);
  }

  /** Adds the followers that are isolated together with the withdrawing leader. */
  public static void putIsolatedPeers(PartitionData request, List<Integer> peers) {
    ByteBuffer ids = ByteBuffer.allocate(peers.size() * Integer.BYTES);
    peers.forEach(ids::putInt);
    request.unknownTaggedFields().add(new RawTaggedField(PEERS_TAG, ids.array()));
  }

  public static List<Integer> isolatedPeers(PartitionData request) {
    List<Integer> peers = new ArrayList<>();
    for (RawTaggedField field : request.unknownTaggedFields()) {
      ByteBuffer ids = ByteBuffer.wrap(field.data());
      while (field.tag() == PEERS_TAG && ids.remaining() >= Integer.BYTES) {
        peers.add(ids.getInt());
      }
    }
    return peers;
  }

  private static boolean has(PartitionData request, int tag) {
    return request.unknownTaggedFields().stream().anyMatch(field -> field.tag() == tag);
  }
}
