package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterPartitionRequestData.PartitionData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * A leader asks the controller, in an AlterPartition request, to begin a new leader epoch, because
 * its log was closed meanwhile and may have lost what was not synced. It is told in a tagged field
 * of our own, which Kafka's controllers skip. With an empty ISR the request comes from any replica
 * that has lost its records, and takes that one out of the ISR and the ELR.
 *
 * <p>Two more fields qualify the request. A controller that skips them takes more from the sender
 * and less from its followers, which is as safe.
 */
public final class RenewedLeadership {
  private static final int TAG = 10_000;
  private static final int INTACT_TAG = 10_001;
  private static final int PEERS_TAG = 10_002;

  private RenewedLeadership() {}

  /** The same request, which asks for a new epoch instead of an ISR. */
  public static PartitionData ask(PartitionData request) {
    request.unknownTaggedFields().add(new RawTaggedField(TAG, new byte[0]));
    return request;
  }

  /** Whether the request asks for a new epoch. */
  public static boolean isAskedFor(PartitionData request) {
    return has(request, TAG);
  }

  /**
   * Adds that no record is known to be lost: a renewal's log has reopened complete, and a
   * withdrawal's may still do so.
   */
  public static void markIntact(PartitionData request) {
    request.unknownTaggedFields().add(new RawTaggedField(INTACT_TAG, new byte[0]));
  }

  public static boolean isIntact(PartitionData request) {
    return has(request, INTACT_TAG);
  }

  /** Adds the followers that are isolated together with the leader that withdraws. */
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
