package dev.tidemark.network;

import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Releases the clients that wait at a broker that is cut off. Their requests may wait for a commit,
 * for another broker or for a group, each with a timeout of its own, and every client recovers from
 * a closed connection. Owned by one shard.
 */
public final class WaitingConnections {
  /** Longer than a request takes that the broker rejects at once. */
  private static final long MIN_WAIT_MS = 1_000;

  /** The requests to a leader or coordinator. Fetch has a max wait, and may be for a follower. */
  private static final Set<ApiKeys> APIS =
      EnumSet.of(
          ApiKeys.PRODUCE,
          ApiKeys.DELETE_RECORDS,
          ApiKeys.SHARE_FETCH,
          ApiKeys.SHARE_ACKNOWLEDGE,
          ApiKeys.JOIN_GROUP,
          ApiKeys.SYNC_GROUP,
          ApiKeys.LEAVE_GROUP,
          ApiKeys.HEARTBEAT,
          ApiKeys.CONSUMER_GROUP_HEARTBEAT,
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.STREAMS_GROUP_HEARTBEAT,
          ApiKeys.OFFSET_COMMIT,
          ApiKeys.OFFSET_FETCH,
          ApiKeys.INIT_PRODUCER_ID,
          ApiKeys.ADD_PARTITIONS_TO_TXN,
          ApiKeys.ADD_OFFSETS_TO_TXN,
          ApiKeys.TXN_OFFSET_COMMIT,
          ApiKeys.END_TXN);

  private final Set<ClientConnection> open = new LinkedHashSet<>();

  public ClientConnection add(ClientConnection connection) {
    open.add(connection);
    connection.whenReleased(() -> open.remove(connection));
    return connection;
  }

  public void closeAll() {
    for (ClientConnection connection : List.copyOf(open)) {
      if (connection.hasWaitedFor(APIS, MIN_WAIT_MS)) {
        connection.closeFor("this broker is cut off, so its request would wait in vain");
      }
    }
  }
}
