package dev.tidemark.replica.fetch;

import dev.tidemark.env.Timers;
import dev.tidemark.log.Prefetch;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.ShardRouteField;
import dev.tidemark.replica.FollowerFetch;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of one follower's incremental fetch session with a shard, including the Fetch request that is waiting. A partition is read only if the follower sent a new position or the partition changed, so the cost of a fetch does not depend on the number of partitions.
 *
 * <p>A waiting request completes at the end of the event that appends data, so that one event's appends to many partitions share one response. A change of only the high watermark lingers briefly for data. While the quota is exceeded, a throttled partition is sent without its records, which follow when the throttle time ends. Records outside the page cache follow once they are loaded, and do not delay other partitions. Owned by the shard.
 */
public final class ServedSession implements ServedPartition.Owner {
  /** Receives a response and takes ownership of its records. */
  @FunctionalInterface
  public interface Answer {
    void send(FetchResponseData response);
  }

  private record Part(ServedPartition partition, PartitionData data) {}

  /** The longest wait of a Fetch request while a leader expects an update from its sender. */
  private static final long SHORT_WAIT_MS = 20;

  private final LedPartitions source;
  private final ServingSettings settings;
  private final ReplicationThrottle throttle;
  private final ReplicaContext context;
  private final Timers timers;
  private final Map<PartitionKey, ServedPartition> partitions = new LinkedHashMap<>();
  private final ArrayDeque<ServedPartition> changed = new ArrayDeque<>();
  private final WithheldPartitions withheld;
  private final List<ServedPartition> sentFinalEnd = new ArrayList<>();
  private int sessionId;
  private int sessionEpoch;
  private @Nullable FetchRequestData waiting;
  private @Nullable Answer answer;
  private Timers.@Nullable Timer maxWait;
  private Timers.@Nullable Timer linger;
  private Timers.@Nullable Timer quotaFree;
  private Timers.@Nullable Timer shortWait;
  private boolean waking;
  private long reads;

  /**
 * Creates an empty session, which the follower's first request fills.
 *
 * @param throttle the leader replication throttle
 */
  public ServedSession(
      LedPartitions source,
      ServingSettings settings,
      ReplicationThrottle throttle,
      ReplicaContext context) {
    this.source = source;
    this.settings = settings;
    this.throttle = throttle;
    this.withheld = new WithheldPartitions(throttle);
    this.context = context;
    this.timers = context.timers();
  }

  /** The number of partition reads so far. */
  public long reads() {
    return reads;
  }

  /** Handles a follower's Fetch request. {@code callback} receives the response once, possibly before this method returns. */
  public void onFetch(FetchRequestData request, Answer to) {
    endWait(); // a follower has one fetch in flight, so it has abandoned the previous one
    Errors refused = open(request);
    if (refused != Errors.NONE) {
      to.send(new FetchResponseData().setErrorCode(refused.code()));
      return;
    }
    Share fetcher = ShardRouteField.of(request).follower();
    context
        .contacts()
        .note(request.replicaState().replicaId(), fetcher, context.clock().monotonicMs());
    // The next request of a session proves that the previous response has arrived.
    sentFinalEnd.forEach(ServedPartition::onFinalEndReceived);
    sentFinalEnd.clear();
    for (ForgottenTopic topic : request.forgottenTopicsData()) {
      topic.partitions().forEach(partition -> forget(new PartitionKey(topic.topicId(), partition)));
    }
    for (FetchTopic topic : request.topics()) {
      for (FetchPartition asked : topic.partitions()) {
        ask(new PartitionKey(topic.topicId(), asked.partition()), toFetch(request, asked));
      }
    }
    waiting = request;
    answer = to;
    if (request.maxWaitMs() <= 0) {
      answerNow();
    } else {
      answerIfEnough();
      context
          .contacts()
          .whenUpdateExpected(
              request.replicaState().replicaId(),
              fetcher,
              context.clock().monotonicMs(),
              this::shortenWait);
    }
  }

  private void shortenWait() {
    if (waiting != null && shortWait == null) {
      shortWait = timers.schedule(SHORT_WAIT_MS, this::answerNow);
    }
  }

  private Errors open(FetchRequestData request) {
    if (request.sessionEpoch() == FetchMetadata.INITIAL_EPOCH) {
      forgetAll();
      sessionId = Math.max(1, sessionId + 1);
      sessionEpoch = FetchMetadata.nextEpoch(FetchMetadata.INITIAL_EPOCH);
      return Errors.NONE;
    }
    if (request.sessionId() != sessionId || sessionId == 0) {
      return Errors.FETCH_SESSION_ID_NOT_FOUND;
    }
    if (request.sessionEpoch() != sessionEpoch) {
      return Errors.INVALID_FETCH_SESSION_EPOCH;
    }
    sessionEpoch = FetchMetadata.nextEpoch(sessionEpoch);
    return Errors.NONE;
  }

  private void ask(PartitionKey key, FollowerFetch fetch) {
    ServedPartition partition =
        partitions.computeIfAbsent(key, one -> new ServedPartition(one, fetch, source, this));
    partition.ask(fetch);
    mark(partition);
  }

  private static FollowerFetch toFetch(FetchRequestData request, FetchPartition asked) {
    return new FollowerFetch(
        request.replicaState().replicaId(),
        request.replicaState().replicaEpoch(),
        asked.currentLeaderEpoch(),
        asked.fetchOffset(),
        asked.lastFetchedEpoch(),
        asked.logStartOffset(),
        asked.highWatermark(),
        asked.partitionMaxBytes(),
        true,
        ReplicaFetchFields.verifiedOffsetIn(asked));
  }

  private void forget(PartitionKey key) {
    ServedPartition partition = partitions.remove(key);
    if (partition != null) {
      partition.detach();
      withheld.remove(partition);
    }
  }

  private void forgetAll() {
    partitions.values().forEach(ServedPartition::detach);
    partitions.clear();
    changed.clear();
    sentFinalEnd.clear();
    withheld.clear();
  }

  /** The follower has started another session. A waiting or later request in this one is rejected. */
  public void supersede() {
    Answer waits = answer;
    close();
    if (waits != null) {
      waits.send(new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
    }
  }

  /** Closes the session without responding, after a disconnect or on shutdown. */
  public void close() {
    endWait();
    forgetAll();
    sessionId = 0;
  }

  // --- waiting ---

  private void mark(ServedPartition partition) {
    if (!partition.queued) {
      partition.queued = true;
      changed.add(partition);
    }
  }

  @Override
  public void onNews(ServedPartition partition) {
    mark(partition);
    if (waiting != null && !waking) {
      timers.schedule(
          0,
          () -> {
            waking = false;
            answerIfEnough();
          });
      waking = true;
    }
  }

  @Override
  public void onMinorNews(ServedPartition partition) {
    mark(partition);
    lingerForMore();
  }

  private void lingerForMore() {
    if (waiting != null && linger == null) {
      linger = timers.schedule(settings.highWatermarkLingerMs(), this::answerNow);
    }
  }

  private void endWait() {
    waiting = null;
    answer = null;
    if (maxWait != null) {
      maxWait.cancel();
      maxWait = null;
    }
    if (shortWait != null) {
      shortWait.cancel();
      shortWait = null;
    }
    if (linger != null) {
      linger.cancel();
      linger = null;
    }
    if (quotaFree != null) {
      quotaFree.cancel();
      quotaFree = null;
    }
  }

  // --- responses ---

  private void answerNow() {
    FetchRequestData request = waiting;
    if (request != null) {
      send(gather(request));
    }
  }

  /** Responds if there is enough data. Otherwise starts or continues the wait. */
  private void answerIfEnough() {
    FetchRequestData request = waiting;
    if (request == null) {
      return;
    }
    List<Part> parts = gather(request);
    if (isEnough(request, parts)) {
      send(parts);
      return;
    }
    boolean minor = false;
    for (Part part : parts) {
      minor |= part.partition().isMinorNews(part.data());
      ServedPartition.release(part.data());
      mark(part.partition());
    }
    if (minor) {
      lingerForMore();
    }
    awaitQuota();
    if (maxWait == null) {
      maxWait = timers.schedule(request.maxWaitMs(), this::answerNow);
    }
  }

  private void awaitQuota() {
    if (quotaFree == null && !withheld.isEmpty()) {
      long freeInMs = throttle.freeInMs(context.clock().monotonicMs());
      quotaFree =
          timers.schedule(
              Math.max(1, freeInMs),
              () -> {
                quotaFree = null;
                answerIfEnough();
              });
    }
  }

  private static boolean isEnough(FetchRequestData request, List<Part> parts) {
    int bytes = 0;
    for (Part part : parts) {
      int size = FetchResponse.recordsSize(part.data());
      if (size == 0 && part.partition().isNews(part.data())) {
        return true;
      }
      bytes += size;
    }
    return bytes > 0 && bytes >= request.minBytes();
  }

  /** Reads the changed partitions in the order of their changes, omitting those with nothing to send. */
  private List<Part> gather(FetchRequestData request) {
    List<Part> parts = new ArrayList<>();
    long nowMs = context.clock().monotonicMs();
    withheld.release(nowMs, this::mark);
    boolean usedUp = throttle.isUsedUp(nowMs);
    int bytes = 0;
    int limit = Math.min(request.maxBytes(), settings.maxBytes());
    Prefetch prefetch = new Prefetch(limit);
    List<ServedPartition> loading = new ArrayList<>(0);
    for (int left = changed.size(); left > 0; left--) {
      ServedPartition partition = changed.remove();
      partition.queued = false;
      if (partitions.get(partition.key) != partition) {
        continue; // removed from the session meanwhile
      }
      reads++;
      withheld.remove(partition);
      boolean waits = usedUp && partition.waitsFor(throttle);
      Prefetch.Ready ready = waits ? Prefetch.Ready.LATER : partition.plan(prefetch);
      if (ready == Prefetch.Ready.WHEN_LOADED) {
        loading.add(partition);
      }
      boolean readsNow = ready == Prefetch.Ready.NOW;
      int room = readsNow ? Math.max(0, limit - bytes) : 0;
      PartitionData data = partition.read(room, readsNow && bytes == 0);
      bytes += FetchResponse.recordsSize(data);
      if (partition.isNews(data) || partition.isMinorNews(data)) {
        parts.add(new Part(partition, data));
      } else if (waits && partition.hasMoreThan(data)) {
        withheld.add(partition);
      } else if (partition.hasMoreThan(data)) {
        mark(partition); // the response was full, so this partition goes first next time
      }
    }
    if (!prefetch.isEmpty()) {
      prefetch.start(context.background(), () -> loading.forEach(ServedPartition::onLoaded));
    }
    return parts;
  }

  private void send(List<Part> parts) {
    Answer to = answer;
    endWait();
    FetchResponseData response = new FetchResponseData().setSessionId(sessionId);
    Map<Uuid, FetchableTopicResponse> topics = new LinkedHashMap<>();
    for (Part part : parts) {
      topics
          .computeIfAbsent(
              part.partition().key.topicId(), id -> new FetchableTopicResponse().setTopicId(id))
          .partitions()
          .add(part.data());
      count(part);
      part.partition().noteTold(part.data());
      if (FetchedPartitionData.isFinalEnd(part.data())) {
        sentFinalEnd.add(part.partition());
      }
      if (part.partition().hasMoreThan(part.data())) {
        mark(part.partition());
      }
    }
    response.responses().addAll(topics.values());
    if (to != null) {
      to.send(response);
    }
  }

  private void count(Part part) {
    int size = FetchResponse.recordsSize(part.data());
    if (size > 0 && part.partition().isUnder(throttle)) {
      throttle.record(context.clock().monotonicMs(), size);
    }
  }
}
