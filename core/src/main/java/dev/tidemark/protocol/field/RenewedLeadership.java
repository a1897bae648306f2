package dev.tidemark.protocol.field;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterPartitionRequestData.PartitionData;

/**
 * The tagged field of AlterPartition with which a leader requests a new leader epoch, because its
 * log was closed and may have lost unsynced records. Kafka's controllers skip the field. A marked
 * request with an empty ISR is a withdrawal: any replica that has lost its records sends one to
 * leave the ISR and the ELR.
 *
 * <p>Two more fields qualify the request. A controller that skips them treats the sender's log as
 * incomplete and keeps the sender's followers electable, which is equally safe.
 */
public final class RenewedLeadership {

  private RenewedLeadership() {}

  /** Marks the request as one for a new leader epoch rather than an ISR change, and returns it. */
  public static PartitionData mark(PartitionData request) {
    PrivateField.RENEW_LEADERSHIP.putFlag(request);
    return request;
  }

  public static boolean isRequested(PartitionData request) {
    return PrivateField.RENEW_LEADERSHIP.isIn(request);
  }

  /**
   * Marks that the sender is not known to have lost a record. In a renewal, this means that the log
   * was reopened complete; in a withdrawal, that it may yet be reopened complete.
   */
  public static void markIntact(PartitionData request) {
    PrivateField.LOG_INTACT.putFlag(request);
  }

  public static boolean isIntact(PartitionData request) {
    return PrivateField.LOG_INTACT.isIn(request);
  }

  /** Adds the followers that are isolated together with the withdrawing leader. */
  public static void putIsolatedPeers(PartitionData request, List<Integer> peers) {
    ByteBuffer ids = ByteBuffer.allocate(peers.size() * Integer.BYTES);
    peers.forEach(ids::putInt);
    PrivateField.ISOLATED_PEERS.put(request, ids.array());
  }

  public static List<Integer> isolatedPeers(PartitionData request) {
    List<Integer> peers = new ArrayList<>();
    ByteBuffer ids = PrivateField.ISOLATED_PEERS.entriesIn(request);
    while (ids.remaining() >= Integer.BYTES) {
      peers.add(ids.getInt());
    }
    return peers;
  }
}
