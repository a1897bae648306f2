package dev.tidemark.api.fetch;

import dev.tidemark.network.Request;
import dev.tidemark.replica.fetch.LedPartitions;
import dev.tidemark.replica.fetch.ServedSession;
import dev.tidemark.replication.Replication;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * The sessions of other brokers that follow partitions of this one: one for each of their
 * connections, and it ends with that. Owned by the data shard.
 *
 * <p>Of each broker only the session counts that began last. A follower tells where it is only when
 * that changes, so a fetch that comes late over a connection it gave up would stand uncorrected. If
 * the late one begins a session, the follower loses its own, begins anew and tells all again.
 */
public final class FollowerSessions {
  /** From here on a replica tells its broker epoch. */
  private static final short FIRST_VERSION_WITH_EPOCH = 15;

  private final LedPartitions partitions;
  private final Replication replication;
  private final Map<String, ServedSession> byConnection = new HashMap<>();

  private final Map<Integer, ServedSession> newestOfBroker = new HashMap<>();

  public FollowerSessions(LedPartitions partitions, Replication replication) {
    this.partitions = partitions;
    this.replication = replication;
  }

  /** True of a fetch by another broker of the cluster. */
  boolean takes(Request request, FetchRequestData data) {
    return data.replicaState().replicaId() >= 0
        && request.version() >= FIRST_VERSION_WITH_EPOCH
        && replication.servesFollowersOn(request.client().listenerName().value());
  }

  void serve(Request request, FetchRequestData data) {
    String connection = request.client().connectionId();
    ServedSession session =
        byConnection.computeIfAbsent(connection, id -> replication.newSession(partitions));
    request.whenConnectionEnds(() -> end(connection));
    ServedSession before =
        data.sessionEpoch() == FetchMetadata.INITIAL_EPOCH
            ? newestOfBroker.put(data.replicaState().replicaId(), session)
            : null;
    if (before != null && before != session) {
      before.supersede();
    }
    session.onFetch(data, request::answer);
  }

  private void end(String connection) {
    ServedSession session = byConnection.remove(connection);
    if (session != null) {
      newestOfBroker.values().removeIf(one -> one == session);
      session.close();
    }
  }
}
