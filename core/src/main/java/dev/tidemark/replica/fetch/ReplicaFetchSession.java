package dev.tidemark.replica.fetch;

import dev.tidemark.env.Timers;
import dev.tidemark.log.Prefetch;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.ShardRouteField;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * The leader's side of one follower's incremental fetch session with a shard, including the Fetch
 * request that is waiting. A partition is read only if the follower sent a new position or the
 * partition changed, so the cost of a fetch does not depend on the number of partitions.
 *
 * <p>A waiting request completes at the end of the event that appends data, so that one event's
 * appends to many partitions share one response. If only the high watermark has changed, the
 * response is delayed briefly in case records arrive too. While the quota is exceeded, a throttled
 * partition is sent without its records, which follow when the throttle time ends. Records outside
 * the page cache follow once they are loaded, and do not delay other partitions. Owned by the
 * shard.
 */
public final class ReplicaFetchSession implements SessionPartition.Owner {
  /** Receives a response and takes ownership of its records. */
  @FunctionalInterface
  public interface ResponseCallback {
    void send(FetchResponseData response);
  }

  private record Part(SessionPartition partition, PartitionData data) {}

  /**
   * A response whose partitions are being read, in several steps if there are many. A partition
   * that changes after it was read is queued again, as if the response had already been sent.
   */
  private static final class Reading {
    private final List<Part> parts = new ArrayList<>();
    private int left;
    private int bytes;
    private boolean isDue;
    private boolean isOutdated;
    private Timers.@Nullable Timer nextStep;

    Reading(int partitions, boolean isDue) {
      this.left = partitions;
      this.isDue = isDue;
    }
  }

  private static final int MAX_READS_PER_EVENT = 1_000;
  private static final int MIN_READS_PER_EVENT = 8;

  /**
   * The number of reads per event is the request's size limit divided by this. A small limit thus
   * gives small steps, so that the simulator can exercise multi-step responses with few partitions.
   */
  private static final int RESPONSE_BYTES_PER_READ = 4_096;

  /** The longest wait of a Fetch request while a leader expects an update from its sender. */
  private static final long SHORT_WAIT_MS = 20;

  private final LedPartitions source;
  private final ReplicaSessionConfig config;
  private final ReplicationThrottle throttle;
  private final ReplicaContext context;
  private final Timers timers;
  private final ReplicaRounds rounds;
  private final Runnable wakeUp = this::respondIfRoundRequested;
  private final Map<PartitionKey, SessionPartition> partitions = new LinkedHashMap<>();
  private final ArrayDeque<SessionPartition> changed = new ArrayDeque<>();
  private final ThrottledPartitions throttled;
  private final ResponsesInFlight inFlight = new ResponsesInFlight();
  private final List<SessionPartition> unconfirmed = new ArrayList<>();
  private long confirmedRound = ReplicaRounds.NONE;
  private int sessionId;
  private int sessionEpoch;
  private int readsPerEvent = MAX_READS_PER_EVENT;
  private @Nullable FetchRequestData waiting;
  private @Nullable ResponseCallback waitingCallback;
  private Timers.@Nullable Timer maxWait;
  private Timers.@Nullable Timer linger;
  private Timers.@Nullable Timer quotaTimer;
  private Timers.@Nullable Timer shortWait;
  private @Nullable Reading reading; // non-null between the steps of a response
  private boolean isCheckScheduled;
  private long waitStartNs;
  private long reads;

  /**
   * Creates an empty session, which the follower's first request fills.
   *
   * @param throttle the leader replication throttle
   */
  public ReplicaFetchSession(
      LedPartitions source,
      ReplicaSessionConfig config,
      ReplicationThrottle throttle,
      ReplicaContext context,
      ReplicaRounds rounds) {
    this.rounds = rounds;
    this.source = source;
    this.config = config;
    this.throttle = throttle;
    this.throttled = new ThrottledPartitions(throttle);
    this.context = context;
    this.timers = context.timers();
  }

  /** The number of partition reads so far. */
  public long reads() {
    return reads;
  }

  /**
   * Handles a follower's Fetch request. {@code callback} receives the response once, possibly
   * before this method returns.
   */
  public void onFetch(FetchRequestData request, ResponseCallback callback) {
    endWait(); // a connection starts one request at a time, so the previous one was abandoned
    long overlapped = PrivateField.FETCHES_IN_FLIGHT.longIn(request, 0);
    boolean isValid = overlapped >= 0 && overlapped < ReplicaFetcherConfig.IN_FLIGHT_LIMIT;
    Errors sessionError = isValid ? open(request) : Errors.INVALID_REQUEST;
    if (sessionError != Errors.NONE) {
      callback.send(new FetchResponseData().setErrorCode(sessionError.code()));
      return;
    }
    readsPerEvent =
        Math.max(
            MIN_READS_PER_EVENT,
            Math.min(MAX_READS_PER_EVENT, request.maxBytes() / RESPONSE_BYTES_PER_READ));
    Share fetcher = ShardRouteField.of(request).follower();
    context
        .contacts()
        .recordFetch(request.replicaState().replicaId(), fetcher, context.clock().monotonicMs());
    List<ResponsesInFlight.Response> received = inFlight.confirmAllBut(overlapped);
    received.forEach(one -> one.finalEnds.forEach(SessionPartition::onFinalEndReceived));
    unconfirmed.forEach(SessionPartition::confirm);
    unconfirmed.forEach(this::enqueue);
    unconfirmed.clear();
    boolean isFull = request.sessionEpoch() == FetchMetadata.INITIAL_EPOCH;
    for (ForgottenTopic topic : request.forgottenTopicsData()) {
      topic.partitions().forEach(partition -> forget(new PartitionKey(topic.topicId(), partition)));
    }
    for (FetchTopic topic : request.topics()) {
      for (FetchPartition requested : topic.partitions()) {
        updatePartition(
            new PartitionKey(topic.topicId(), requested.partition()),
            toFetch(request, requested),
            isFull,
            PrivateField.READ_AHEAD.isIn(requested));
      }
    }
    // Only now, so that it does not count for partitions that have left or have a new leader epoch.
    for (ResponsesInFlight.Response response : received) {
      confirmedRound = response.round;
      response.records.forEach(sent -> sent.partition().onReceived(sent));
    }
    rounds.onConfirmed();
    waiting = request;
    waitingCallback = callback;
    if (request.maxWaitMs() <= 0
        || rounds.isRequestedAfter(confirmedRound)
        || inFlight.hasUrgent()) {
      respondNow();
    } else {
      respondIfEnough();
      context
          .contacts()
          .whenUpdateExpected(
              request.replicaState().replicaId(),
              fetcher,
              context.clock().monotonicMs(),
              this::shortenWait);
    }
  }

  private void respondIfRoundRequested() {
    if (rounds.isRequestedAfter(confirmedRound)) {
      respondNow();
    }
  }

  @Override
  public long confirmedRound() {
    return confirmedRound;
  }

  private void shortenWait() {
    if (waiting != null && shortWait == null) {
      shortWait = timers.schedule(SHORT_WAIT_MS, this::respondNow);
    }
  }

  private Errors open(FetchRequestData request) {
    if (request.sessionEpoch() == FetchMetadata.INITIAL_EPOCH) {
      forgetAll();
      rounds.addSession(wakeUp);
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

  private void updatePartition(
      PartitionKey key, FollowerFetch fetch, boolean isFull, boolean mayReadAhead) {
    SessionPartition partition =
        partitions.computeIfAbsent(key, one -> new SessionPartition(one, fetch, source, this));
    partition.onRequest(fetch, isFull);
    partition.mayReadAhead = mayReadAhead;
    enqueue(partition);
    if (changed.size() <= readsPerEvent) {
      partition.recordRequest(); // otherwise it is recorded in the later step that reads it
    }
  }

  private static FollowerFetch toFetch(FetchRequestData request, FetchPartition requested) {
    return new FollowerFetch(
        request.replicaState().replicaId(),
        request.replicaState().replicaEpoch(),
        requested.currentLeaderEpoch(),
        requested.fetchOffset(),
        requested.lastFetchedEpoch(),
        requested.logStartOffset(),
        requested.highWatermark(),
        requested.partitionMaxBytes(),
        true,
        ReplicaFetchFields.verifiedOffsetIn(requested),
        ReplicaFetchFields.markIn(requested));
  }

  private void forget(PartitionKey key) {
    SessionPartition partition = partitions.remove(key);
    if (partition != null) {
      partition.detach();
      throttled.remove(partition);
    }
  }

  private void forgetAll() {
    partitions.values().forEach(SessionPartition::onSessionEnded);
    partitions.clear();
    changed.clear();
    inFlight.clear();
    unconfirmed.clear();
    throttled.clear();
    confirmedRound = ReplicaRounds.NONE;
  }

  /**
   * The follower has started another session. A waiting or later request in this one is rejected.
   */
  public void supersede() {
    ResponseCallback waits = waitingCallback;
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
    rounds.removeSession(wakeUp);
  }

  // --- waiting ---

  private void enqueue(SessionPartition partition) {
    if (!partition.queued) {
      partition.queued = true;
      changed.add(partition);
    }
  }

  @Override
  public void onPartitionChanged(SessionPartition partition) {
    enqueue(partition);
    if (waiting != null && !isCheckScheduled) {
      timers.schedule(
          0,
          () -> {
            isCheckScheduled = false;
            respondIfEnough();
          });
      isCheckScheduled = true;
    }
  }

  @Override
  public void onMinorChange(SessionPartition partition) {
    enqueue(partition);
    lingerForMore();
  }

  @Override
  public void onUnconfirmed(SessionPartition partition) {
    unconfirmed.add(partition);
  }

  private void lingerForMore() {
    if (waiting != null && linger == null) {
      linger = timers.schedule(config.highWatermarkLingerMs(), this::respondNow);
    }
  }

  private void endWait() {
    waiting = null;
    waitingCallback = null;
    if (reading != null) {
      Objects.requireNonNull(reading.nextStep).cancel();
      putBack(reading.parts);
      reading = null;
    }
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
    if (quotaTimer != null) {
      quotaTimer.cancel();
      quotaTimer = null;
    }
  }

  // --- responses ---

  private void respondNow() {
    respond(true);
  }

  /** Responds if there is enough data. Otherwise starts or continues the wait. */
  private void respondIfEnough() {
    respond(false);
  }

  private void respond(boolean isDue) {
    FetchRequestData request = waiting;
    if (request == null) {
      return;
    }
    if (reading != null) {
      reading.isDue |= isDue;
      reading.isOutdated = true;
      return;
    }
    throttled.release(context.clock().monotonicMs(), this::enqueue);
    continueReading(request, new Reading(changed.size(), isDue));
  }

  private void continueReading(FetchRequestData request, Reading current) {
    reading = null;
    Failures.change(
        () -> readAndRespond(request, current),
        e -> {
          release(current.parts);
          supersede(); // partitions may have left the queue unsent, and a new session has them all
        });
  }

  private void readAndRespond(FetchRequestData request, Reading current) {
    readChanged(request, current);
    if (current.left > 0) {
      current.nextStep = timers.schedule(0, () -> continueReading(request, current));
      reading = current;
    } else if (current.isDue || isEnough(request, current.parts)) {
      send(current.parts, PrivateField.FETCHES_IN_FLIGHT.isIn(request));
    } else {
      keepWaiting(request, current.parts);
      if (current.isOutdated) {
        respondIfEnough();
      }
    }
  }

  /**
   * Releases the parts and queues their partitions again. Returns whether any part had a minor
   * change.
   */
  private boolean putBack(List<Part> parts) {
    boolean minor = false;
    for (Part part : parts) {
      minor |= part.partition().hasMinorChange(part.data());
      enqueue(part.partition());
    }
    release(parts);
    return minor;
  }

  /** Empties the list, which holds only parts whose file slices this session still owns. */
  private static void release(List<Part> parts) {
    parts.forEach(part -> SessionPartition.release(part.data()));
    parts.clear();
  }

  private void keepWaiting(FetchRequestData request, List<Part> parts) {
    if (putBack(parts)) {
      lingerForMore();
    }
    awaitQuota();
    if (maxWait == null) {
      maxWait = timers.schedule(request.maxWaitMs(), this::respondNow);
      waitStartNs = context.clock().monotonicNs();
    }
  }

  private void awaitQuota() {
    if (quotaTimer == null && !throttled.isEmpty()) {
      long throttleTimeMs = throttle.throttleTimeMs(context.clock().monotonicMs());
      quotaTimer =
          timers.schedule(
              Math.max(1, throttleTimeMs),
              () -> {
                quotaTimer = null;
                respondIfEnough();
              });
    }
  }

  private static boolean isEnough(FetchRequestData request, List<Part> parts) {
    int bytes = 0;
    for (Part part : parts) {
      int size = FetchResponse.recordsSize(part.data());
      if (part.partition().isUnconfirmed()
          || (size == 0 && part.partition().isUrgent(part.data()))) {
        return true;
      }
      bytes += size;
    }
    return bytes > 0 && bytes >= request.minBytes();
  }

  /**
   * Reads the next changed partitions in the order of their changes, omitting those with nothing to
   * send.
   */
  private void readChanged(FetchRequestData request, Reading into) {
    int limit = Math.min(request.maxBytes(), config.maxBytes());
    List<SessionPartition> loading = new ArrayList<>(0);
    Prefetch prefetch =
        Prefetch.plan(
            Math.max(0, limit - into.bytes), cold -> readOrPlan(into, limit, cold, loading));
    if (!prefetch.isEmpty()) {
      prefetch.start(context.background(), () -> loading.forEach(SessionPartition::onLoaded));
    }
  }

  /** A partition whose records are not cached is added to {@code prefetch} and {@code loading}. */
  private void readOrPlan(
      Reading into, int limit, Prefetch prefetch, List<SessionPartition> loading) {
    boolean quotaExceeded = throttle.isQuotaExceeded(context.clock().monotonicMs());
    for (int i = 0; i < readsPerEvent && into.left > 0; i++) {
      into.left--;
      SessionPartition partition = changed.remove();
      boolean isInSession = partitions.get(partition.key) == partition;
      if (isInSession) {
        partition.recordRequest();
      }
      partition.queued = false;
      if (!isInSession) {
        continue;
      }
      reads++;
      throttled.remove(partition);
      boolean waits = quotaExceeded && partition.mustWaitFor(throttle);
      // Only reading ahead counts what is in flight, so that it cannot crowd out other partitions.
      boolean isTooFarAhead =
          partition.hasRecordsInFlight() && inFlight.bytes() + into.bytes >= limit;
      Prefetch.Ready ready =
          waits || isTooFarAhead ? Prefetch.Ready.LATER : partition.plan(prefetch);
      if (ready == Prefetch.Ready.WHEN_LOADED) {
        loading.add(partition);
      }
      boolean readsNow = ready == Prefetch.Ready.NOW;
      int maxBytes = readsNow ? Math.max(0, limit - into.bytes) : 0;
      PartitionData data = partition.read(maxBytes, readsNow && into.bytes == 0);
      into.bytes += FetchResponse.recordsSize(data);
      if (partition.isUrgent(data) || partition.hasMinorChange(data)) {
        into.parts.add(new Part(partition, data));
      } else if (waits && partition.hasUnsentRecords(data)) {
        throttled.add(partition);
      } else if (partition.hasUnsentRecords(data)) {
        enqueue(partition); // the response was full, so this partition goes first next time
      }
    }
  }

  private void send(List<Part> parts, boolean mayBeOverlapped) {
    long waitNs = maxWait == null ? 0 : Math.max(1, context.clock().monotonicNs() - waitStartNs);
    // The requests that have queued during a wait must not each wait again.
    var sent = new ResponsesInFlight.Response(rounds.next(), waitNs > 0);
    inFlight.add(sent);
    ResponseCallback callback = waitingCallback;
    endWait();
    FetchResponseData response = new FetchResponseData().setSessionId(sessionId);
    PrivateField.WAIT_TIME.putLong(response, waitNs);
    Map<Uuid, FetchableTopicResponse> topics = new LinkedHashMap<>();
    for (Part part : parts) {
      topics
          .computeIfAbsent(
              part.partition().key.topicId(), id -> new FetchableTopicResponse().setTopicId(id))
          .partitions()
          .add(part.data());
      onSent(part.partition(), part.data(), sent, mayBeOverlapped);
    }
    // Behind the partitions that got nothing, since only the first may exceed its size limit.
    sent.records.forEach(records -> enqueue(records.partition()));
    response.responses().addAll(topics.values());
    parts.clear(); // the response owns the slices now
    if (callback != null) {
      callback.send(response);
    }
  }

  private void onSent(
      SessionPartition partition,
      PartitionData data,
      ResponsesInFlight.Response sent,
      boolean mayBeOverlapped) {
    int size = FetchResponse.recordsSize(data);
    if (size > 0 && partition.isThrottledBy(throttle)) {
      throttle.record(context.clock().monotonicMs(), size);
    }
    if (size > 0 && mayBeOverlapped) {
      sent.records.add(partition.readAheadOf(data, context.clock().monotonicMs()));
    }
    sent.bytes += size;
    sent.isUrgent |= partition.isUrgent(data);
    partition.markSent(data);
    if (PrivateField.FINAL_END.isIn(data)) {
      sent.finalEnds.add(partition);
    }
    if (partition.hasUnsentRecords(data)) {
      enqueue(partition);
    }
  }
}
