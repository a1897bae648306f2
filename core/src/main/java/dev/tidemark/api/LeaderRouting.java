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
 * partition that it refuses. If it is cut off, it also closes the connection, since the client
 * would otherwise keep asking here. See docs/decisions/0046-the-lease-is-a-shortcut.md.
 */
public final class LeaderRouting {
  private final int nodeId;
  private final Refusals refusals;

  public LeaderRouting(int nodeId, Refusals refusals) {
    this.nodeId = nodeId;
    this.refusals = refusals;
  }

  /** Whether a response must not name the partition's leader. */
  public boolean withholdsLeader(String topic, int index, PartitionRegistration partition) {
    return partition.leader == nodeId && refusals.isRefused(topic, index);
  }

  /**
   * If this broker is cut off, closes the connection after the response to a request for leaders,
   * and returns true.
   */
  public boolean sendElsewhere(Request request) {
    if (!refusals.isCutOff()) {
      return false;
    }
    Probe.CLIENT_SENT_ELSEWHERE.reached();
    request.closeAfterResponse("this broker is cut off, so the client should ask another");
    return true;
  }
}
