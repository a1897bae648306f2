package dev.tidemark.api.fetch;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The cache of one shard's consumer fetch sessions, which bounds both sessions and partitions. At
 * either limit, the least recently used sessions are evicted if they have been idle for two
 * minutes, as in Kafka. Otherwise the client gets no session and sends full fetch requests.
 */
public final class FetchSessions {
  /** The broker-wide limit on the total {@link FetchSession#weight}; about 40 to 60 MB. */
  static final int MAX_PARTITIONS = 250_000;

  private static final long MIN_IDLE_BEFORE_EVICTION_MS = 120_000;
  private static final short FIRST_VERSION_WITH_TOPIC_ID = 13;

  /**
   * The result of looking up a request's session.
   *
   * @param session the partitions to serve; its id is 0 if it is not cached
   * @param incremental whether the response lists only changes
   */
  record Lookup(Errors error, @Nullable FetchSession session, boolean incremental) {}

  private final int maxSessions;
  private final int maxPartitions;
  private final Share share;
  private final Clock clock;
  private final Randomness randomness;
  private int cachedPartitions;
  private final Map<Integer, FetchSession> sessions =
      new LinkedHashMap<>(); // least recently used first

  /**
   * {@code slots} is {@code max.incremental.fetch.session.cache.slots}, which is divided among the
   * shards.
   */
  public FetchSessions(int slots, Share share, Clock clock, Randomness randomness) {
    int shards = share.placement().countWithConnections();
    int rank = share.index() - share.placement().firstWithConnections();
    this.maxSessions = rank < 0 ? 0 : slots / shards + (rank < slots % shards ? 1 : 0);
    this.maxPartitions = MAX_PARTITIONS / shards;
    this.share = share;
    this.clock = clock;
    this.randomness = randomness;
  }

  int size() {
    return sessions.size();
  }

  Lookup lookUp(FetchRequestData request, short version) {
    boolean usesTopicIds = version >= FIRST_VERSION_WITH_TOPIC_ID;
    int epoch = request.sessionEpoch();
    if (epoch == FetchMetadata.INITIAL_EPOCH || epoch == FetchMetadata.FINAL_EPOCH) {
      if (request.sessionId() != FetchMetadata.INVALID_SESSION_ID) {
        drop(request.sessionId());
      }
      FetchSession session =
          epoch == FetchMetadata.INITIAL_EPOCH && !request.topics().isEmpty()
              ? newSession(usesTopicIds, partitionsOf(request))
              : uncached(usesTopicIds);
      session.update(request);
      cache(session);
      return new Lookup(Errors.NONE, session, false);
    }
    return lookUpIncremental(request, epoch, usesTopicIds);
  }

  private Lookup lookUpIncremental(FetchRequestData request, int epoch, boolean usesTopicIds) {
    FetchSession session = drop(request.sessionId());
    if (session == null) {
      return new Lookup(Errors.FETCH_SESSION_ID_NOT_FOUND, null, false);
    }
    if (!evictIdleFor(session.weight() + partitionsOf(request))) {
      return new Lookup(Errors.FETCH_SESSION_ID_NOT_FOUND, null, false); // forces a full fetch
    }
    cache(session);
    if (session.nextEpoch() != epoch) {
      return new Lookup(Errors.INVALID_FETCH_SESSION_EPOCH, null, false);
    }
    if (session.usesTopicIds() != usesTopicIds) {
      return new Lookup(Errors.FETCH_SESSION_TOPIC_ID_ERROR, null, false);
    }
    session.advance(clock.monotonicMs());
    cachedPartitions -= session.weight();
    session.update(request);
    cachedPartitions += session.weight();
    return new Lookup(Errors.NONE, session, true);
  }

  private void cache(FetchSession session) {
    if (session.id() != FetchMetadata.INVALID_SESSION_ID) {
      sessions.put(session.id(), session);
      cachedPartitions += session.weight();
    }
  }

  @Nullable FetchSession drop(int id) {
    FetchSession session = sessions.remove(id);
    if (session != null) {
      cachedPartitions -= session.weight();
    }
    return session;
  }

  private static int partitionsOf(FetchRequestData request) {
    long partitions = 0;
    for (FetchTopic topic : request.topics()) {
      partitions += (long) topic.partitions().size() * FetchSession.weightOf(topic.topic());
    }
    return (int) Math.min(partitions, MAX_PARTITIONS + 1);
  }

  private FetchSession newSession(boolean usesTopicIds, int partitions) {
    if (!evictIdleFor(partitions)) {
      return uncached(usesTopicIds);
    }
    int id;
    do {
      // Ids are unique across shards, so a client that reconnects to another shard starts a new
      // session.
      int shards = share.placement().count();
      id = randomness.nextInt(Integer.MAX_VALUE / shards) * shards + share.index();
    } while (id == FetchMetadata.INVALID_SESSION_ID || sessions.containsKey(id));
    return new FetchSession(id, usesTopicIds, clock.monotonicMs());
  }

  /** Evicts idle sessions until one more of this weight fits. Returns whether it does. */
  private boolean evictIdleFor(int weight) {
    if (weight > maxPartitions) {
      return false;
    }
    while (sessions.size() >= maxSessions || cachedPartitions + weight > maxPartitions) {
      FetchSession oldest = sessions.values().stream().findFirst().orElse(null);
      if (oldest == null
          || clock.monotonicMs() - oldest.lastUsedMs() < MIN_IDLE_BEFORE_EVICTION_MS) {
        return false;
      }
      drop(oldest.id());
    }
    return true;
  }

  private FetchSession uncached(boolean usesTopicIds) {
    return new FetchSession(FetchMetadata.INVALID_SESSION_ID, usesTopicIds, clock.monotonicMs());
  }
}
