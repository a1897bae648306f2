package dev.tidemark.replica.fetch;

import dev.tidemark.log.LogId;
import dev.tidemark.replica.FetchPosition;
import dev.tidemark.replica.FollowerStep;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchMetadata;
import org.jspecify.annotations.Nullable;

/** The follower's side of an incremental fetch session (KIP-227). The leader caches the requested partitions, so a request lists only those whose position changed or that were removed. If the leader creates no session, every request lists all partitions. */
final class FollowerSession {
  private final int partitionMaxBytes;
  private final Map<PartitionKey, FetchedFollower> wanted = new LinkedHashMap<>();
  private final Set<FetchedFollower> news = new LinkedHashSet<>();
  private final Map<PartitionKey, LogId> unwanted = new LinkedHashMap<>();
  private FetchMetadata next = FetchMetadata.INITIAL;
  private long brokerEpoch = -1;

  FollowerSession(int partitionMaxBytes) {
    this.partitionMaxBytes = partitionMaxBytes;
  }

  boolean isEmpty() {
    return wanted.isEmpty();
  }

  /** The partitions to fetch, in the order in which they were added. */
  List<FetchedFollower> wanted() {
    return List.copyOf(wanted.values());
  }

  /** Whether any position has yet to be sent to the leader. */
  boolean hasNews() {
    return !news.isEmpty();
  }

  /** Adds a follower to the session, or updates its position. */
  void want(FetchedFollower follower) {
    wanted.put(follower.key, follower);
    unwanted.remove(follower.key);
    if (follower.hasNews()) {
      news.add(follower);
    }
  }

  /** Removes a follower from the session. */
  void forget(FetchedFollower follower) {
    if (wanted.remove(follower.key) != null && follower.told != null) {
      unwanted.put(follower.key, follower.follower.log().id());
    }
    news.remove(follower);
    follower.told = null;
  }

  /** The follower for a partition of a response; null if it has left the session. */
  @Nullable FetchedFollower find(Uuid topicId, int partition) {
    FetchedFollower found = wanted.get(new PartitionKey(topicId, partition));
    return found == null || found.told == null ? null : found;
  }

  /** Fills in the next request. The session advances when that request completes or fails. */
  void fill(FetchRequestData request) {
    if (request.replicaState().replicaEpoch() != brokerEpoch) {
      brokerEpoch = request.replicaState().replicaEpoch();
      restart(); // positions cached under an old broker epoch cannot bring a follower into the ISR
    }
    request.setSessionId(next.sessionId()).setSessionEpoch(next.epoch());
    Map<Uuid, FetchTopic> topics = new LinkedHashMap<>();
    for (FetchedFollower one : next.isFull() ? wanted.values() : news) {
      if (one.follower.step() != FollowerStep.FETCH) {
        continue; // its config has changed meanwhile; its step listener will run
      }
      FetchPosition position = one.follower.position();
      one.told = position;
      topics
          .computeIfAbsent(one.key.topicId(), id -> new FetchTopic().setTopicId(id))
          .partitions()
          .add(partition(one.key, position));
    }
    request.topics().addAll(topics.values());
    if (!next.isFull()) {
      request.forgottenTopicsData().addAll(forgotten().values());
    }
    news.clear();
    unwanted.clear();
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
    return partition;
  }

  private Map<Uuid, ForgottenTopic> forgotten() {
    Map<Uuid, ForgottenTopic> topics = new LinkedHashMap<>();
    unwanted.forEach(
        (key, id) ->
            topics
                .computeIfAbsent(key.topicId(), topicId -> new ForgottenTopic().setTopicId(topicId))
                .partitions()
                .add(key.partition()));
    return topics;
  }

  /** Advances the session after a response without a top-level error. */
  void onAnswered(FetchResponseData response) {
    if (response.sessionId() == FetchMetadata.INVALID_SESSION_ID) {
      restart();
    } else {
      next =
          next.isFull()
              ? FetchMetadata.newIncremental(response.sessionId())
              : next.nextIncremental();
    }
  }

  /** Makes the next request a full one, because the state of the leader's session is unknown. */
  void restart() {
    next =
        next.sessionId() == FetchMetadata.INVALID_SESSION_ID
            ? FetchMetadata.INITIAL
            : next.nextCloseExistingAttemptNew();
    unwanted.clear();
    news.addAll(wanted.values());
  }

  /** The leader does not know this session. */
  void lost() {
    restart();
    next = FetchMetadata.INITIAL;
  }
}
