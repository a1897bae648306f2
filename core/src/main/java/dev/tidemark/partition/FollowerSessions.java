package dev.tidemark.partition;

import dev.tidemark.protocol.ShardRouteField;
import dev.tidemark.replica.fetch.ServedSession;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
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
 * <p>Of each of a broker's shards only the session counts that began last. A follower tells where
 * it is only when that changes, so a fetch that comes late over a connection it gave up would stand
 * uncorrected. If the late one begins a session, the follower loses its own, begins anew and tells
 * all again.
 */
final class FollowerSessions {
  private final Supplier<ServedSession> newSession;
  private final Map<String, ServedSession> byConnection = new HashMap<>();

  private final Map<Fetcher, ServedSession> newest = new LinkedHashMap<>();

  private record Fetcher(int brokerId, Share share) {
    /** Also true across a restart that changed the broker's number of shards. */
    boolean overlaps(Fetcher other) {
      return brokerId == other.brokerId
          && (share.index() == other.share.index()
              || !share.placement().equals(other.share.placement()));
    }
  }

  FollowerSessions(Supplier<ServedSession> newSession) {
    this.newSession = newSession;
  }

  void serve(String connection, FetchRequestData data, Consumer<FetchResponseData> done) {
    ServedSession session = byConnection.computeIfAbsent(connection, id -> newSession.get());
    if (data.sessionEpoch() == FetchMetadata.INITIAL_EPOCH) {
      begin(
          new Fetcher(data.replicaState().replicaId(), ShardRouteField.of(data).follower()),
          session);
    }
    session.onFetch(data, done::accept);
  }

  private void begin(Fetcher fetcher, ServedSession session) {
    List<ServedSession> superseded =
        newest.keySet().stream().filter(fetcher::overlaps).map(newest::get).toList();
    newest.keySet().removeIf(fetcher::overlaps);
    newest.put(fetcher, session);
    superseded.stream().filter(one -> one != session).forEach(ServedSession::supersede);
  }

  void end(String connection) {
    ServedSession session = byConnection.remove(connection);
    if (session != null) {
      newest.values().removeIf(one -> one == session);
      session.close();
    }
  }
}
