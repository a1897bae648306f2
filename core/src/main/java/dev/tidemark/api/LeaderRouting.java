package dev.tidemark.api;

import dev.tidemark.env.Probe;
import dev.tidemark.membership.Refusals;
import dev.tidemark.network.Request;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps clients from staying at a leader that may have been replaced.
 *
 * <p>A client asks a broker to which it is connected for the leader, and one that uses a single
 * partition is connected only to that partition's leader. So this broker does not name itself for a
 * partition that it refuses. It also closes the connection, since the client would otherwise keep
 * asking here: at once if it is cut off from brokers that may be running, and else when the client
 * has asked in vain for a while. See docs/internals/decisions/0046-the-lease-is-a-shortcut.md.
 */
public final class LeaderRouting {
  /** The software name in the ApiVersions requests of Kafka's Java clients. */
  public static final String JAVA_CLIENT = "apache-kafka-java";

  /**
   * Clients back off for up to this long after disconnects that follow each other faster, which
   * would stall the partitions that this broker still serves.
   */
  private static final long MAX_SEARCH_MS = 10_000;

  private final int nodeId;
  private final Refusals refusals;

  /** When a searching client last got a response under the lease; any shard may write it. */
  private volatile @Nullable Long lastCurrentNs;

  public LeaderRouting(int nodeId, Refusals refusals) {
    this.nodeId = nodeId;
    this.refusals = refusals;
  }

  /**
   * Java's consumer reconnects to fetch from its last leader, and then asks for leaders there again
   * if that node id is listed. Such a client gets this broker's address under {@link #aliasOf}.
   */
  public static boolean returnsToItsLastLeader(Request request) {
    return request.client().software().softwareName().equals(JAVA_CLIENT);
  }

  /** Negative, like the ids that Java gives its bootstrap servers, and so never verified. */
  public static int aliasOf(int nodeId) {
    return Integer.MIN_VALUE + nodeId;
  }

  /** Whether a response must not name the partition's leader. */
  public boolean withholdsLeader(String topic, int index, PartitionRegistration partition) {
    return partition.leader == nodeId && refusals.isRefused(topic, index);
  }

  /**
   * If the client should ask another broker, closes the connection after the response to its
   * request for leaders, and returns true.
   *
   * @param mayLackLeader false if the client's repeated requests have another reason
   */
  public boolean sendElsewhere(Request request, boolean mayLackLeader) {
    boolean mayHaveSuccessor = refusals.isCutOff() && !refusals.isLastBroker();
    if (!(isStuck(request) && mayLackLeader) && !mayHaveSuccessor) {
      return false;
    }
    Probe.CLIENT_SENT_ELSEWHERE.reached();
    request.closeAfterResponse("this broker may be cut off, so the client should ask another");
    return true;
  }

  /** A monitor asks often too, so the time in which the responses were current does not count. */
  private boolean isStuck(Request request) {
    if (!refusals.mayBeOutdated()) {
      if (request.leaderSearchMs() > 0) {
        lastCurrentNs = request.startedNs();
      }
      return false;
    }
    Long sinceNs = lastCurrentNs;
    return request.leaderSearchMs() > MAX_SEARCH_MS
        && (sinceNs == null || request.startedNs() - sinceNs > MAX_SEARCH_MS * 1_000_000);
  }
}
