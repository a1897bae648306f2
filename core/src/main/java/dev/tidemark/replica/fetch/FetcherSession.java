package dev.tidemark.replica.fetch;

import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.FetchPosition;
import dev.tidemark.replica.FollowerStep;
import dev.tidemark.replica.PartitionFollower;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.requests.FetchMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The follower's side of an incremental fetch session (KIP-227). The leader caches the requested
 * partitions, so a request lists only those whose position changed or that were removed. If the
 * leader creates no session, every request lists all partitions.
 */
final class FetcherSession {
  private final int partitionMaxBytes;
  private final Map<PartitionKey, FollowerFetchState> included = new LinkedHashMap<>();
  private final Set<FollowerFetchState> changed = new LinkedHashSet<>();
  private final Map<PartitionKey, LogId> removed = new LinkedHashMap<>();

  /** For each request in flight, the positions in it that the following request has replaced. */
  private final ArrayDeque<Map<FollowerFetchState, @Nullable FetchPosition>> replaced =
      new ArrayDeque<>();

  private final Predicate<PartitionFollower> acceptsReadAhead;
  private FetchMetadata next = FetchMetadata.INITIAL;
  private long brokerEpoch = -1;

  FetcherSession(int partitionMaxBytes, Predicate<PartitionFollower> acceptsReadAhead) {
    this.acceptsReadAhead = acceptsReadAhead;
    this.partitionMaxBytes = partitionMaxBytes;
  }

  boolean isEmpty() {
    return included.isEmpty();
  }

  /** The partitions to fetch, in the order in which they were added. */
  List<FollowerFetchState> included() {
    return List.copyOf(included.values());
  }

  /** Whether any position has yet to be sent to the leader. */
  boolean hasChanges() {
    return !changed.isEmpty();
  }

  /** Adds a follower to the session, or updates its position. */
  void include(FollowerFetchState follower) {
    included.put(follower.key, follower);
    if (follower.hasPositionChanged()) {
      changed.add(follower);
    }
  }

  /** Removes a follower from the session. */
  void forget(FollowerFetchState follower) {
    if (included.remove(follower.key) != null && follower.sentPosition != null) {
      removed.put(follower.key, follower.follower.log().id());
    }
    changed.remove(follower);
    follower.sentPosition = null;
    replaced.forEach(positions -> positions.replace(follower, null));
  }

  /** The follower for a partition of a response; null if it has left the session. */
  @Nullable FollowerFetchState find(Uuid topicId, int partition) {
    FollowerFetchState found = included.get(new PartitionKey(topicId, partition));
    return found == null || found.sentPosition == null ? null : found;
  }

  /** The follower's position as of the oldest request; null if it has left the session since. */
  @Nullable FetchPosition requestedPosition(FollowerFetchState follower) {
    for (var positions : replaced) {
      if (positions.containsKey(follower)) {
        return positions.get(follower);
      }
    }
    return follower.sentPosition;
  }

  /** Whether the next request continues the session. No request may overlap a full one. */
  boolean isIncremental(long currentBrokerEpoch) {
    return !next.isFull() && currentBrokerEpoch == brokerEpoch;
  }

  /** Fills in the next request. */
  void fill(FetchRequestData request, boolean mayOverlap) {
    if (request.replicaState().replicaEpoch() != brokerEpoch) {
      brokerEpoch = request.replicaState().replicaEpoch();
      restart(); // positions cached under an old broker epoch cannot bring a follower into the ISR
    }
    request.setSessionId(next.sessionId()).setSessionEpoch(next.epoch());
    Map<Uuid, FetchTopic> topics = new LinkedHashMap<>();
    for (FollowerFetchState state : next.isFull() ? included.values() : changed) {
      if (state.follower.step() != FollowerStep.FETCH) {
        continue; // its config has changed meanwhile; its step listener will add it again
      }
      FetchPosition position = state.follower.position();
      if (!replaced.isEmpty()) {
        replaced.getLast().put(state, state.sentPosition);
      }
      state.sentPosition = position;
      // Not in include(), since the follower may leave again before a request is sent.
      removed.remove(state.key);
      FetchPartition partition = partition(state.key, position);
      if (mayOverlap && acceptsReadAhead.test(state.follower)) {
        PrivateField.READ_AHEAD.putFlag(partition);
      }
      topics
          .computeIfAbsent(state.key.topicId(), id -> new FetchTopic().setTopicId(id))
          .partitions()
          .add(partition);
    }
    request.topics().addAll(topics.values());
    if (!next.isFull()) {
      request.forgottenTopicsData().addAll(forgotten().values());
      next = next.nextIncremental();
    }
    if (mayOverlap) {
      PrivateField.FETCHES_IN_FLIGHT.putLong(request, replaced.size());
    }
    replaced.add(new HashMap<>());
    changed.clear();
    removed.clear();
  }

  private FetchPartition partition(PartitionKey key, FetchPosition position) {
    FetchPartition partition =
        new FetchPartition()
            .setPartition(key.partition())
            .setCurrentLeaderEpoch(position.leaderEpoch())
            .setFetchOffset(position.fetchOffset())
            .setLastFetchedEpoch(position.lastFetchedEpoch())
            .setLogStartOffset(position.logStartOffset())
            .setHighWatermark(position.highWatermark())
            .setPartitionMaxBytes(partitionMaxBytes);
    ReplicaFetchFields.addVerifiedOffset(partition, position.verifiedOffset());
    ReplicaFetchFields.addMark(partition, position.mark());
    return partition;
  }

  private Map<Uuid, ForgottenTopic> forgotten() {
    Map<Uuid, ForgottenTopic> topics = new LinkedHashMap<>();
    removed.forEach((key, id) ->
        topics
            .computeIfAbsent(key.topicId(), topicId -> new ForgottenTopic().setTopicId(topicId))
            .partitions()
            .add(key.partition()));
    return topics;
  }

  /** Call after processing a response without a top-level error. */
  void onResponse(int sessionId) {
    replaced.poll();
    if (sessionId == FetchMetadata.INVALID_SESSION_ID) {
      restart();
    } else if (next.isFull()) {
      next = FetchMetadata.newIncremental(sessionId);
    }
  }

  /** Makes the next request a full one, because the state of the leader's session is unknown. */
  void restart() {
    next =
        next.sessionId() == FetchMetadata.INVALID_SESSION_ID
            ? FetchMetadata.INITIAL
            : next.nextCloseExistingAttemptNew();
    removed.clear();
    replaced.clear();
    changed.addAll(included.values());
  }

  /** The leader does not know this session. */
  void onSessionLost() {
    restart();
    next = FetchMetadata.INITIAL;
  }
}
