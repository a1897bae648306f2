package dev.tidemark.api;

import dev.tidemark.env.Probe;
import dev.tidemark.membership.Refusals;
import dev.tidemark.network.Request;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Keeps clients from staying at a leader that may have been replaced.
 *
 * <p>A client asks a broker to which it is connected for the leader, and one that uses a single
 * partition is connected only to that partition's leader. So this broker does not name itself for a
 * partition that it refuses. If it serves no other partition either, it also closes the connection,
 * since the client would otherwise keep asking here. See
 * docs/decisions/0046-the-lease-is-a-shortcut.md.
 */
public final class LeaderRouting {
  private final int nodeId;
  private final Refusals refusals;

  public LeaderRouting(int nodeId, Refusals refusals) {
    this.nodeId = nodeId;
    this.refusals = refusals;
  }

  /**
   * Whether the response to {@code request} must not name the partition's leader. The connection
   * may then close after that response.
   */
  public boolean withholdsLeader(
      Request request, String topic, int index, PartitionRegistration partition) {
    if (partition.leader != nodeId || !refusals.isRefused(topic, index)) {
      return false;
    }
    // Reconnecting makes clients back off, which is only worth it if a successor can exist.
    if (partition.replicas.length > 1 && !refusals.servesAny()) {
      Probe.CLIENT_SENT_ELSEWHERE.reached();
      request.closeAfterResponse(
          "this broker cannot prove that it leads its partitions, so the client should ask another");
    }
    return true;
  }
}
