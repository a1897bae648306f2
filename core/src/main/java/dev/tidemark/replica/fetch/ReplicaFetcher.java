package dev.tidemark.replica.fetch;

import dev.tidemark.env.Probe;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.FetchPosition;
import dev.tidemark.replica.FollowerStep;
import dev.tidemark.replica.LeaderResponse;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PolledLeader;
import dev.tidemark.replica.ReplicaContext;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.ReplicaState;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches from one leader broker for all of a shard's followers of that broker. The next request is
 * sent once the response has been processed, or {@linkplain FetchWindow earlier} if the leader is
 * far away. The cost of a fetch depends on the number of changed partitions, not on the total.
 * Owned by the shard.
 *
 * <p>A follower that cannot proceed leaves the session, so that the leader does not resend the same
 * data. That applies during a backoff, throttling or a {@linkplain FollowerStep#isShort short
 * step}. During the latter, Fetch requests are sent with a max wait of 0, because a request parked
 * at the leader would delay the connection's next ones, which that follower needs.
 */
public final class ReplicaFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFetcher.class);

  /** How often the other followers fetch while a short step takes long. */
  private static final long POLL_MS = 20;

  /** A response that is this much later than the max wait is overdue. */
  private static final long OVERDUE_MS = 500;

  private static final long LOG_START_POLL_MS = 2_000;

  private final int leaderId;
  private final ReplicaFetcherConfig config;
  private final LeaderConnection connection;
  private final ReplicaContext context;
  private final FetcherSession session;
  private final Map<PartitionKey, FollowerFetchState> followers = new LinkedHashMap<>();
  private final Set<FollowerFetchState> inShortStep = new LinkedHashSet<>();
  private final Set<FollowerFetchState> awaitingWriteBack = new LinkedHashSet<>();
  private final ThrottledFollowers throttled;
  private final PacedMoves moves;
  private final RequestsInFlight inFlight;
  private final ReceivedResponses received;
  private final Runnable sendLater = this::maybeSend;

  /** Lets a poll notice that another request was sent meanwhile. */
  private long fetchNumber;

  /** No request is sent while followers keep more than a full response in memory. */
  private long bytesAwaitingRolls;

  private boolean backingOff;
  private boolean isPollScheduled;
  private boolean sessionLostBefore;
  private boolean stopped;

  /** Creates a fetcher without followers. */
  public ReplicaFetcher(
      int leaderId,
      ReplicaFetcherConfig config,
      LeaderConnection connection,
      FollowerThrottle throttle,
      StepBudget steps,
      ReplicaContext context) {
    this.leaderId = leaderId;
    this.config = config;
    this.connection = connection;
    this.context = context;
    this.inFlight = new RequestsInFlight(config, context);
    this.received =
        new ReceivedResponses(config.maxBytes(), steps, context, new ResponseListener());
    // A follower that leaves the session after each response would drop what was read ahead.
    this.session =
        new FetcherSession(
            config.partitionMaxBytes(),
            follower ->
                !follower.log().config().syncBeforeAck() && !throttle.mayInterrupt(follower));
    this.throttled =
        new ThrottledFollowers(
            throttle, context, Math.max(1, config.backoffMs()), this::onQuotaFree);
    this.moves =
        new PacedMoves(
            throttle, context, state -> applyStep(state, state.follower.step()), this::maybeSend);
  }

  public int leaderId() {
    return leaderId;
  }

  public boolean isEmpty() {
    return followers.isEmpty();
  }

  /** Starts fetching for a follower of this leader. */
  public void add(PartitionFollower follower) {
    add(List.of(follower));
  }

  /** Starts fetching for several followers of this leader. */
  public void add(List<PartitionFollower> newFollowers) {
    newFollowers.forEach(this::process);
    maybeSend();
  }

  private void process(PartitionFollower follower) {
    FollowerFetchState added = new FollowerFetchState(follower);
    FollowerFetchState before = followers.put(added.key, added);
    if (before != null) {
      detach(before);
    }
    follower.setStepListener(() -> onStepChanged(added));
    moves.add(added);
    applyStep(added, follower.step());
  }

  /** Stops fetching for a follower whose leader has changed or whose role has ended. */
  public void remove(PartitionFollower follower) {
    FollowerFetchState found = followers.get(PartitionKey.of(follower.log().id()));
    if (found != null && found.follower == follower) {
      followers.remove(found.key);
      detach(found);
      maybeSend();
    }
  }

  private void detach(FollowerFetchState state) {
    session.forget(state);
    inShortStep.remove(state);
    awaitingWriteBack.remove(state);
    setBytesAwaitingRoll(state, 0);
    moves.remove(state);
    throttled.remove(state);
    state.follower.setStepListener(() -> {});
  }

  private void setBytesAwaitingRoll(FollowerFetchState state, int bytes) {
    bytesAwaitingRolls += bytes - state.bytesAwaitingRoll;
    state.bytesAwaitingRoll = bytes;
  }

  /** Ends all fetching. */
  public void stop() {
    stopped = true;
    abandonRequests();
    throttled.stop();
    connection.drop();
    followers.values().forEach(state -> state.follower.setStepListener(() -> {}));
    followers.clear();
  }

  private boolean isActive(FollowerFetchState state) {
    return !stopped && followers.get(state.key) == state;
  }

  private void onStepChanged(FollowerFetchState state) {
    if (isActive(state) && !state.suspended) {
      applyStep(state, state.follower.step());
      resumeSynced();
      maybeSend();
    }
  }

  /** One sync of the journal covers many followers, so one request should report them all. */
  private void resumeSynced() {
    while (!inShortStep.isEmpty()) {
      FollowerFetchState oldest = inShortStep.iterator().next();
      if (oldest.suspended || oldest.follower.step() != FollowerStep.FETCH) {
        return;
      }
      applyStep(oldest, FollowerStep.FETCH);
    }
  }

  // --- sending ---

  private boolean maySend() {
    return !stopped
        && !backingOff
        // A request would replace the positions that these responses are checked against.
        && received.isEmpty()
        && (inFlight.isEmpty() || session.isIncremental(context.brokers().ownEpoch()))
        && inFlight.hasRoom(session.hasChanges(), sendLater);
  }

  private void maybeSend() {
    if (!maySend()) {
      return;
    }
    applyThrottle();
    int maxWaitMs = (int) Math.min(config.maxWaitMs(), moves.beforeRequest());
    if (!awaitingWriteBack.isEmpty()) { // they would resume behind a parked request
      maxWaitMs = (int) Math.min(maxWaitMs, POLL_MS);
    }
    if (session.isEmpty() || bytesAwaitingRolls > config.maxBytes()) {
      return;
    }
    if (inShortStep.isEmpty() || session.hasChanges()) {
      send(maxWaitMs);
    } else if (!isPollScheduled) {
      long number = fetchNumber;
      context.timers().schedule(POLL_MS, () -> poll(number));
      isPollScheduled = true;
    }
  }

  private void poll(long number) {
    isPollScheduled = false;
    if (number == fetchNumber && !session.isEmpty() && maySend()) {
      send(config.maxWaitMs());
    } else {
      maybeSend();
    }
  }

  /** Removes the throttled followers from the session when the quota is exceeded. */
  private void applyThrottle() {
    if (throttled.maybeStartThrottling()) {
      session.included().stream().filter(throttled::maybeThrottle).forEach(session::forget);
    }
  }

  private void onQuotaFree(List<FollowerFetchState> freed) {
    freed.forEach(state -> applyStep(state, state.follower.step()));
    maybeSend();
  }

  private void send(int maxWaitMs) {
    FetchRequestData request =
        new FetchRequestData()
            .setReplicaState(
                new ReplicaState()
                    .setReplicaId(context.brokerId())
                    .setReplicaEpoch(context.brokers().ownEpoch()))
            .setMaxWaitMs(inShortStep.isEmpty() ? maxWaitMs : 0)
            .setMinBytes(config.minBytes())
            .setMaxBytes(config.maxBytes());
    session.fill(request, inFlight.mayOverlap());
    fetchNumber++;
    RequestsInFlight.Sent sent = inFlight.add(this::onTimeout);
    connection.fetch(request, (error, response) -> onReply(sent, error, response));
    if (inFlight.mayOverlap()) {
      maybeSend();
    }
  }

  /**
   * Replaces the connection if a response is overdue. Call when the leader should be reachable
   * again: after a network cut, TCP may take as long as the cut to resume the old connection.
   */
  public void reconnectIfStalled() {
    if (!stopped && inFlight.hasWaitedFor(config.maxWaitMs() + OVERDUE_MS)) {
      Probe.STALLED_FETCHER_RECONNECTS.reached();
      LOG.info("Reconnecting to broker {}, whose Fetch response is overdue", leaderId);
      connection.drop();
      abandonRequests();
      session.restart();
      maybeSend();
    }
  }

  private void onTimeout() {
    connection.drop();
    onFailure("no response within " + config.timeoutMs() + " ms");
  }

  private void onFailure(String reason) {
    LOG.warn(
        "Fetch from broker {} failed; retrying in {} ms: {}", leaderId, config.backoffMs(), reason);
    abandonRequests();
    session.restart();
    backOffAll();
  }

  private void abandonRequests() {
    inFlight.abandon();
    received.clear();
  }

  private void backOffAll() {
    backingOff = true;
    context
        .timers()
        .schedule(
            config.backoffMs(),
            () -> {
              backingOff = false;
              maybeSend();
            });
  }

  // --- responses ---

  private void onReply(
      RequestsInFlight.Sent request, Errors error, @Nullable FetchResponseData response) {
    if (!inFlight.contains(request)) {
      return;
    }
    if (response == null) {
      onFailure(error.message());
      return;
    }
    Errors topLevelError = Errors.forCode(response.errorCode());
    switch (topLevelError) {
      case NONE -> onResponse(response);
      case FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR ->
          onSessionLost(topLevelError);
      default -> onFailure(topLevelError.message());
    }
  }

  private void onSessionLost(Errors error) {
    if (sessionLostBefore) {
      onFailure(error.message());
      return;
    }
    LOG.info("Starting a new fetch session with broker {}: {}", leaderId, error);
    sessionLostBefore = true;
    abandonRequests();
    session.onSessionLost();
    maybeSend();
  }

  private void onResponse(FetchResponseData response) {
    inFlight.onResponse(response);
    sessionLostBefore = false;
    received.add(response);
  }

  private final class ResponseListener implements ReceivedResponses.Listener {
    @Override
    public void onPartition(Uuid topicId, PartitionData data) {
      FollowerFetchState state = session.find(topicId, data.partitionIndex());
      FetchPosition requested = state == null ? null : session.requestedPosition(state);
      if (state != null && requested != null) {
        processPartition(state, ReplicaFetchFields.readPositionIn(data, requested), data);
      }
    }

    @Override
    public void onProcessed(int sessionId) {
      session.onResponse(sessionId);
      maybeSend();
    }

    @Override
    public void onException() {
      onFailure("its response could not be processed");
    }
  }

  private void processPartition(
      FollowerFetchState state, FetchPosition sentPosition, PartitionData data) {
    int bytes = FetchResponse.recordsSize(data);
    throttled.record(state, bytes);
    state.onResponse(Errors.forCode(data.errorCode()));
    // After an exception it goes last, so that it cannot keep the others from their records.
    FollowerStep step = FollowerStep.BACK_OFF;
    try {
      step = process(state.follower, sentPosition, data);
      if (data.errorCode() == Errors.NONE.code()) {
        moves.onFetched(state, sentPosition.fetchOffset(), data.highWatermark(), bytes);
      }
    } finally {
      applyStep(state, step);
    }
  }

  private FollowerStep process(
      PartitionFollower follower, FetchPosition sentPosition, PartitionData data) {
    EpochEnd diverging =
        FetchResponse.isDivergingEpoch(data)
            ? new EpochEnd(data.divergingEpoch().epoch(), data.divergingEpoch().endOffset())
            : null;
    LeaderResponse leaderResponse =
        new LeaderResponse(
            Errors.forCode(data.errorCode()),
            data.highWatermark(),
            data.logStartOffset(),
            PrivateField.LOG_END_OFFSET.longIn(data, -1),
            diverging,
            FetchedPartitionData.recordsOf(data),
            PrivateField.EPOCH_VERIFIED.isIn(data),
            PrivateField.FINAL_END.isIn(data),
            ReplicaFetchFields.rangeIn(data),
            ReplicaFetchFields.purgeNoticeIn(data),
            ReplicaFetchFields.compactionNoticeIn(data));
    try {
      return follower.onFetchResponse(sentPosition, leaderResponse);
    } catch (IOException e) {
      return onDiskFailure(follower, e);
    }
  }

  private static FollowerStep onDiskFailure(PartitionFollower follower, IOException e) {
    LOG.error("[Partition {}] Replication failed: {}", follower.log().id(), e.getMessage());
    FollowerStep step = follower.step();
    return step == FollowerStep.FETCH ? FollowerStep.BACK_OFF : step;
  }

  // --- follower steps ---

  private void applyStep(FollowerFetchState state, FollowerStep step) {
    setBytesAwaitingRoll(state, state.follower.bytesAwaitingRoll());
    if (step.isShort()) {
      inShortStep.add(state);
    } else {
      inShortStep.remove(state);
    }
    if (step == FollowerStep.AWAIT_WRITE_BACK) {
      awaitingWriteBack.add(state);
    } else {
      awaitingWriteBack.remove(state);
    }
    if (step != FollowerStep.FETCH) {
      throttled.remove(state);
      moves.withdraw(state);
    }
    if (step == FollowerStep.FETCH && !moves.mustWait(state) && !throttled.maybeThrottle(state)) {
      session.include(state);
      return;
    }
    session.forget(state);
    switch (step) {
      case BACK_OFF -> backOff(state);
      case LIST_OFFSETS -> listOffsets(state);
      case FETCH_PRODUCERS -> fetchProducers(state);
      case POLL_LOG_START -> pollLogStart(state);
      default -> {
        // The follower waits for its disk, metadata or its quota, or has stopped. A callback
        // resumes it.
      }
    }
  }

  private void backOff(FollowerFetchState state) {
    state.suspended = true;
    context.timers().schedule(state.backoffMs(config.backoffMs()), () -> resume(state));
  }

  private void resume(FollowerFetchState state) {
    state.suspended = false;
    if (isActive(state)) {
      applyStep(state, state.follower.step());
      maybeSend();
    }
  }

  private void pollLogStart(FollowerFetchState state) {
    FetchPosition requested = state.follower.position();
    long number = ++state.listOffsetsNumber;
    state.suspended = true;
    Consumer<@Nullable PolledLeader> reply =
        leader -> {
          if (number == state.listOffsetsNumber && isActive(state)) {
            state.listOffsetsNumber++;
            context.timers().schedule(LOG_START_POLL_MS, () -> resume(state));
            state.follower.onLeaderLogStart(requested, leader);
          }
        };
    context.timers().schedule(config.timeoutMs(), () -> reply.accept(null));
    connection.fetchLogStart(
        new ListOffsetsQuery(state.follower.log().id(), requested.leaderEpoch()),
        requested.lastFetchedEpoch(),
        reply);
  }

  private void listOffsets(FollowerFetchState state) {
    Query query = new Query(state);
    connection.fetchOffsetRange(
        query.partition,
        (error, start, end) ->
            query.complete(
                error, () -> state.follower.onLeaderOffsets(query.requested, start, end)));
  }

  private void fetchProducers(FollowerFetchState state) {
    Query query = new Query(state);
    connection.fetchProducers(
        query.partition,
        query.requested.fetchOffset(),
        (error, snapshot) -> {
          state.onResponse(error); // a follower in the ISR may be asking a leader just elected
          query.complete(error, () -> state.follower.onEarlierProducers(query.requested, snapshot));
        });
  }

  private interface Outcome {
    FollowerStep apply() throws IOException;
  }

  /** A ListOffsets request, which suspends its follower until the response or the timeout. */
  private final class Query {
    private final FollowerFetchState state;
    private final FetchPosition requested;
    private final ListOffsetsQuery partition;
    private final long number;

    Query(FollowerFetchState state) {
      this.state = state;
      this.requested = state.follower.position();
      this.partition = new ListOffsetsQuery(state.follower.log().id(), requested.leaderEpoch());
      this.number = ++state.listOffsetsNumber;
      state.suspended = true;
      context.timers().schedule(config.timeoutMs(), () -> complete(this::fail));
    }

    void complete(Errors error, Outcome success) {
      complete(error == Errors.NONE ? success : this::fail);
    }

    private FollowerStep fail() {
      state.follower.onListOffsetsFailed(requested);
      return FollowerStep.BACK_OFF;
    }

    private void complete(Outcome outcome) {
      if (number != state.listOffsetsNumber || !isActive(state)) {
        return;
      }
      state.listOffsetsNumber++;
      state.suspended = false;
      FollowerStep step;
      try {
        step = outcome.apply();
      } catch (IOException e) {
        step = onDiskFailure(state.follower, e);
      }
      applyStep(state, step);
      maybeSend();
    }
  }
}
