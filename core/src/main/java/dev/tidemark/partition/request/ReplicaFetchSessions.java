package dev.tidemark.partition.request;

import dev.tidemark.protocol.field.ShardRouteField;
import dev.tidemark.replica.fetch.ReplicaFetchSession;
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
 * The fetch sessions of the brokers that follow this broker's partitions. Each connection has one
 * session, which ends with it. Owned by the data shard.
 *
 * <p>Only the newest session of each follower shard is valid. Otherwise a delayed request on an
 * abandoned connection could overwrite the follower's position with a stale one, which would never
 * be corrected, since a follower sends its position only when it changes. If the delayed request
 * itself starts a session, the follower loses its current session, starts another and sends all
 * positions again.
 */
final class ReplicaFetchSessions {
  private final Supplier<ReplicaFetchSession> newSession;
  private final Map<String, ReplicaFetchSession> byConnection = new HashMap<>();

  private final Map<Fetcher, ReplicaFetchSession> newest = new LinkedHashMap<>();

  private record Fetcher(int brokerId, Share share) {
    /**
     * Whether both fetchers may fetch the same partitions: they are the same shard of one broker,
     * or a restart has changed that broker's number of shards.
     */
    boolean overlaps(Fetcher other) {
      return brokerId == other.brokerId
          && (share.index() == other.share.index()
              || !share.placement().equals(other.share.placement()));
    }
  }

  ReplicaFetchSessions(Supplier<ReplicaFetchSession> newSession) {
    this.newSession = newSession;
  }

  void serve(String connection, FetchRequestData data, Consumer<FetchResponseData> done) {
    ReplicaFetchSession session = byConnection.computeIfAbsent(connection, id -> newSession.get());
    if (data.sessionEpoch() == FetchMetadata.INITIAL_EPOCH) {
      onSessionStarted(
          new Fetcher(data.replicaState().replicaId(), ShardRouteField.of(data).follower()),
          session);
    }
    session.onFetch(data, done::accept);
  }

  private void onSessionStarted(Fetcher fetcher, ReplicaFetchSession session) {
    List<ReplicaFetchSession> superseded =
        newest.keySet().stream().filter(fetcher::overlaps).map(newest::get).toList();
    newest.keySet().removeIf(fetcher::overlaps);
    newest.put(fetcher, session);
    superseded.stream().filter(one -> one != session).forEach(ReplicaFetchSession::supersede);
  }

  void end(String connection) {
    ReplicaFetchSession session = byConnection.remove(connection);
    if (session != null) {
      newest.values().removeIf(one -> one == session);
      session.close();
    }
  }
}
