package dev.tidemark.partition;

import dev.tidemark.replica.fetch.ServedSession;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * The sessions of other brokers that follow partitions of this one: one for each of their
 * connections, and it ends with that. Owned by the data shard.
 *
 * <p>Of each broker only the session counts that began last. A follower tells where it is only when
 * that changes, so a fetch that comes late over a connection it gave up would stand uncorrected. If
 * the late one begins a session, the follower loses its own, begins anew and tells all again.
 */
final class FollowerSessions {
  private final Supplier<ServedSession> newSession;
  private final Map<String, ServedSession> byConnection = new HashMap<>();

  private final Map<Integer, ServedSession> newestOfBroker = new HashMap<>();

  FollowerSessions(Supplier<ServedSession> newSession) {
    this.newSession = newSession;
  }

  void serve(String connection, FetchRequestData data, Consumer<FetchResponseData> done) {
    ServedSession session = byConnection.computeIfAbsent(connection, id -> newSession.get());
    ServedSession before =
        data.sessionEpoch() == FetchMetadata.INITIAL_EPOCH
            ? newestOfBroker.put(data.replicaState().replicaId(), session)
            : null;
    if (before != null && before != session) {
      before.supersede();
    }
    session.onFetch(data, done::accept);
  }

  void end(String connection) {
    ServedSession session = byConnection.remove(connection);
    if (session != null) {
      newestOfBroker.values().removeIf(one -> one == session);
      session.close();
    }
  }
}
