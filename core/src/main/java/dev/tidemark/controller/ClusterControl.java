package dev.tidemark.controller;

import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.broker.BrokerTransitions;
import dev.tidemark.controller.broker.HeartbeatDecision;
import dev.tidemark.controller.broker.RegistrationDecision;
import dev.tidemark.controller.broker.RegistrationRules;
import dev.tidemark.controller.broker.Succession;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionDeltas;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.controller.liveness.BrokerClocks;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.controller.liveness.FencingProbes;
import dev.tidemark.controller.liveness.HeartbeatAcks;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.SessionTimeoutField;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages brokers on the active controller: registration, heartbeats, session expiry, fencing
 * probes, and the elections that wait for an old leader to stop. Runs on the control shard. Sets no
 * timer on a standalone node.
 */
final class ClusterControl {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterControl.class);

  /** How long a heartbeat that needs a record waits for other heartbeats to share that record. */
  static final long ACK_TICK_MS = 20;

  /**
   * The longest that a non-urgent heartbeat waits to share a record. Brokers send their heartbeats
   * at about the same time.
   */
  static final long MAX_ACK_DELAY_MS = 100;

  /**
   * A non-urgent heartbeat waits at most a quarter of the margin between the lease and the session
   * timeout.
   */
  private static final int ACK_DELAY_DIVISOR = 4;

  /** The backoff after an election whose record could not be written. */
  private static final long RETRY_MS = 500;

  /** The minimum interval between checks of sessions and leases. */
  private static final long MIN_CHECK_MS = 10;

  /** Checks run at least this often, so that a late one reveals most of a pause. */
  private static final int CHECKS_PER_SESSION = 6;

  private final DecisionLoop loop;
  private final ElectionContext context;
  private final BrokerControlConfig config;
  private final LongSupplier nextOffset;
  private final Clock clock;
  private final Timers timers;
  private final HeartbeatAcks acks = new HeartbeatAcks();
  private final AckRecords ackRecords;
  private final FencingProbes probes;
  private final BrokerClocks clocks;
  private final Succession succession;
  private Timers.@Nullable Timer check;
  private long checkAtMs = Long.MAX_VALUE;
  private long commitDueMs = Long.MAX_VALUE;
  private boolean electing;
  private boolean fencingSilent;

  /** {@code nextOffset} returns the offset that the next record will get. */
  ClusterControl(
      int nodeId,
      DecisionLoop loop,
      ElectionContext context,
      BrokerControlConfig config,
      BrokerProbe probe,
      LongSupplier nextOffset,
      Shard control) {
    this.loop = loop;
    this.context = context;
    this.config = config;
    this.nextOffset = nextOffset;
    this.clock = control.clock();
    this.clocks = new BrokerClocks(nodeId, clock);
    this.timers = control.timers();
    this.succession = new Succession(context);
    this.ackRecords = new AckRecords(loop, acks, clock, timers);
    this.probes =
        new FencingProbes(
            config.fastFencing() ? probe : BrokerProbe.none(), timers, this::onProvenDead);
  }

  void onAppend() {
    acks.onAppend();
    commitDueMs = clock.monotonicMs() + context.liveness().usualDelayMs();
  }

  /** Excuses the brokers for the time since a check or a commit has been overdue. */
  private void excuseOwnDelay() {
    long nowMs = clock.monotonicMs();
    long lateSinceMs = checkAtMs < nowMs - MIN_CHECK_MS ? checkAtMs : Long.MAX_VALUE;
    context.liveness().excuseAll(Math.min(lateSinceMs, commitDueMs), nowMs);
  }

  private void onAppendEnded() {
    excuseOwnDelay();
    commitDueMs = Long.MAX_VALUE;
  }

  /**
   * Called on becoming the active controller. Every broker gets a full session, and probes find the
   * dead ones sooner.
   */
  void onActive() {
    long nowMs = clock.monotonicMs();
    MetadataImage image = loop.image();
    context.liveness().onActive(image, nowMs);
    context.handovers().onActive(image, context.index().leaderless(), context.liveness().brokers());
    context.minIsrChanges().onActive(image);
    probes.cancelAll();
    for (BrokerRegistration broker : new TreeMap<>(image.cluster().brokers()).values()) {
      if (!broker.fenced()) {
        probes.start(broker);
      }
    }
    scheduleCheck();
  }

  /** Called when this node stops being the active controller. */
  void onResigned() {
    if (check != null) {
      check.cancel();
      check = null;
    }
    checkAtMs = Long.MAX_VALUE;
    probes.cancelAll();
    acks.onResigned();
  }

  /** Registers a broker; the reply is its broker epoch. */
  void register(BrokerRegistrationRequestData request, Reply<Long> reply) {
    long nowMs = clock.monotonicMs();
    if (config.standalone()) {
      // The elections in this decision must not wait for the local broker's lease.
      context.liveness().onRegistered(request.brokerId(), -1, true, nowMs);
    }
    loop.decideForBroker(
        request.brokerId(),
        image -> {
          if (!config.clusterId().isEmpty()) {
            RegistrationRules.checkCluster(request, config.clusterId());
          }
          return config.standalone()
              ? RegistrationDecision.decideLocal(
                  image, context, request, current -> nextOffset.getAsLong())
              : RegistrationDecision.decide(
                  image, context, succession, request, current -> nextOffset.getAsLong(), nowMs);
        },
        new OnRegistered(request.brokerId(), reply));
  }

  /** Responds once a record appended after this call has committed. */
  void heartbeat(BrokerHeartbeatRequestData request, Reply<BrokerHeartbeatResponseData> reply) {
    long nowMs = clock.monotonicMs();
    boolean wasFenced;
    try {
      wasFenced =
          HeartbeatDecision.registration(loop.image(), request.brokerId(), request.brokerEpoch())
              .fenced();
    } catch (RejectedException e) {
      reply.fail(e.toApiException());
      return;
    }
    excuseOwnDelay();
    probes.onHeartbeat(request.brokerId());
    clocks.onHeartbeat(request, nowMs);
    context
        .liveness()
        .onHeartbeat(
            request.brokerId(), request.brokerEpoch(), request.currentMetadataOffset(), nowMs);
    Runnable release = context.liveness().holdSession(request.brokerId(), clock);
    Reply<BrokerHeartbeatResponseData> releasing =
        Reply.of(
            response -> {
              release.run();
              reply.succeed(response);
            },
            cause -> {
              release.run();
              reply.fail(cause);
            });
    loop.decideForBroker(
        request.brokerId(),
        new HeartbeatDecision(context, request, nowMs)::decide,
        new OnHeartbeat(request, nowMs, wasFenced, releasing));
  }

  /** Probes a broker whose heartbeat connection has closed. */
  void onConnectionLost(int brokerId, long brokerEpoch) {
    BrokerRegistration broker = loop.image().cluster().broker(brokerId);
    if (!loop.isActive() || broker == null || broker.epoch() != brokerEpoch) {
      return;
    }
    succession.onConnectionLost(broker);
    if (!broker.fenced()) {
      context.liveness().forgetResponse(brokerId);
      probes.start(broker);
    }
  }

  private void onProvenDead(int brokerId, long brokerEpoch) {
    loop.decide(
        image -> {
          BrokerRegistration broker = image.cluster().broker(brokerId);
          if (broker == null || broker.epoch() != brokerEpoch || broker.fenced()) {
            return Decision.of(List.of());
          }
          return fence(image, List.of(brokerId));
        },
        new OnStopped());
  }

  /** Fences the brokers; the decision's result is {@code brokerIds}. */
  private Decision<List<Integer>> fence(MetadataImage image, List<Integer> brokerIds) {
    MetadataDraft draft = context.draft(image);
    for (int id : brokerIds) {
      BrokerRegistration broker = draft.broker(id);
      if (broker != null && !broker.fenced() && !BrokerTransitions.fence(draft, broker)) {
        return Decision.first(draft.records(), later -> fence(later, brokerIds));
      }
    }
    return draft.decision(brokerIds);
  }

  private void markStopped(int brokerId) {
    context.liveness().onStopped(brokerId, clock.monotonicMs());
    context.handovers().onStopped(brokerId);
  }

  /**
   * Fences brokers with expired sessions, runs the elections that are ready, and schedules the next
   * check.
   */
  private void check() {
    excuseOwnDelay();
    check = null;
    checkAtMs = Long.MAX_VALUE;
    long nowMs = clock.monotonicMs();
    List<Integer> expired = expiredSessions(loop.image());
    if (!expired.isEmpty() && !fencingSilent) {
      fencingSilent = true;
      Probe.FENCED_BY_SILENCE.reached();
      LOG.warn("Brokers {} were silent for broker.session.timeout.ms and are fenced", expired);
      // Check again in the decision: a heartbeat may arrive while the decision is queued.
      loop.decide(image -> fence(image, expiredSessions(image)), new OnSilentFenced());
    }
    for (int id : context.handovers().brokers()) {
      if (context.liveness().hasStopped(loop.image(), id, nowMs)) {
        context.handovers().onStopped(id);
      }
    }
    electReady();
    scheduleCheck();
  }

  private List<Integer> expiredSessions(MetadataImage image) {
    excuseOwnDelay();
    long nowMs = clock.monotonicMs();
    context.liveness().excuseSilentMajority(image, nowMs);
    return context.liveness().expiredSessions(image, nowMs);
  }

  /** Elects leaders for the partitions whose old leaders have stopped. */
  void electReady() {
    if (electing || context.handovers().ready().isEmpty()) {
      return;
    }
    electing = true;
    loop.decide(this::electReady, new AfterElection());
  }

  private Decision<Boolean> electReady(MetadataImage image) {
    MetadataDraft draft = context.draft(image);
    for (PartitionKey key : List.copyOf(context.handovers().ready())) {
      if (draft.isFull()) {
        return Decision.first(draft.records(), this::electReady);
      }
      if (draft.committed(key) == null) {
        context.handovers().onNoCandidate(key);
        continue;
      }
      PartitionChange change = draft.change(key);
      change.electIfNeeded();
      if (!change.hasLeader() && context.handovers().isUncleanRequested(key)) {
        change.electUncleanly();
      }
      if (!change.hasLeader()) {
        context.handovers().onNoCandidate(key);
      }
    }
    return draft.decision(true);
  }

  private void scheduleCheck() {
    long nowMs = clock.monotonicMs();
    Long next = context.liveness().nextSessionEndMs(loop.image());
    long atMs =
        next == null
            ? Long.MAX_VALUE
            : Math.min(next, nowMs + config.sessionTimeoutMs() / CHECKS_PER_SESSION);
    for (int id : context.handovers().brokers()) {
      atMs = Math.min(atMs, context.liveness().leaseEndMs(id));
    }
    if (!context.handovers().ready().isEmpty()) {
      atMs = Math.min(atMs, nowMs + RETRY_MS);
    }
    atMs = Math.max(atMs, nowMs + MIN_CHECK_MS);
    if (atMs >= checkAtMs || !loop.isActive()) {
      return;
    }
    if (check != null) {
      check.cancel();
    }
    checkAtMs = atMs;
    check = timers.schedule(atMs - nowMs, this::check);
  }

  /** Called after each commit, which may have started a handover or a controlled shutdown. */
  void onCommitted(MetadataDelta delta) {
    onAppendEnded();
    if (delta.clusterDelta() != null) {
      delta.clusterDelta().changedBrokers().keySet().forEach(this::recordFencing);
    }
    recordShutdownOffsets();
    acks.onCommitted();
    scheduleCheck();
  }

  /**
   * Records whose leaderships have moved, since a decision with several batches may fail before the
   * batch that fences them. Must be called before the handovers see the delta and end their waits.
   */
  void recordSuccessors(MetadataDelta delta) {
    long offset = loop.image().offset();
    PartitionDeltas.forEach(
        delta,
        (key, before, after) -> {
          if (before != null
              && after != null
              && after.hasLeader()
              && after.leader != before.leader) {
            context.liveness().onDeposed(before.leader, offset);
            context
                .handovers()
                .awaited(key)
                .forEach(id -> context.liveness().onDeposed(id, offset));
          }
        });
  }

  /** Retries the elections that the missing batches of a failed operation may have held. */
  void onInterrupted() {
    context.index().leaderless().stream()
        .filter(key -> context.handovers().awaited(key).isEmpty())
        .forEach(context.handovers().ready()::add);
    scheduleCheck();
  }

  private void recordFencing(int brokerId) {
    MetadataImage image = loop.image();
    BrokerRegistration broker = image.cluster().broker(brokerId);
    if (broker != null && broker.fenced()) {
      context.liveness().onDeposed(brokerId, image.provenance().lastContainedOffset());
    }
  }

  /** Records the offset that other brokers must apply before a controlled shutdown can finish. */
  private void recordShutdownOffsets() {
    MetadataImage image = loop.image();
    for (BrokerRegistration broker : image.cluster().brokers().values()) {
      if (broker.inControlledShutdown()
          && !broker.fenced()
          && context.index().leaderships(broker.id()) == 0
          && !context.handovers().isWaitedFor(broker.id())) {
        context
            .liveness()
            .onLeadershipsMoved(broker.id(), image.provenance().lastContainedOffset());
      }
    }
  }

  /** How long this heartbeat waits for other heartbeats to share its record. */
  private long ackDelayMs(BrokerHeartbeatRequestData request, long nowMs) {
    if (isConfirmation(request)) {
      return ackRecords.minDelayMs();
    }
    MetadataImage image = loop.image();
    BrokerRegistration broker = image.cluster().broker(request.brokerId());
    boolean canWait =
        broker != null
            && !broker.fenced()
            && !broker.inControlledShutdown()
            && !request.wantFence()
            && !request.wantShutDown()
            // A lagging broker gets no long delay: a handover may be waiting for its next
            // heartbeat, which it sends only after this response.
            && request.currentMetadataOffset() >= image.provenance().lastContainedOffset()
            && context.liveness().canDelayResponse(request.brokerId(), nowMs);
    return canWait ? Math.max(ACK_TICK_MS, maxAckDelayMs()) : ACK_TICK_MS;
  }

  private long maxAckDelayMs() {
    long sessionMs = config.sessionTimeoutMs();
    long marginMs = sessionMs - BrokerControlConfig.leaseMs(sessionMs);
    return Math.min(MAX_ACK_DELAY_MS, marginMs / ACK_DELAY_DIVISOR);
  }

  /** Schedules another record for the heartbeats that waited for the failed append. */
  void onAppendFailed() {
    onAppendEnded();
    acks.onFailed();
    if (acks.needsRecord()) {
      ackRecords.appendWithin(ACK_TICK_MS);
    }
  }

  private static boolean isConfirmation(BrokerHeartbeatRequestData request) {
    return PrivateField.CONFIRMATION.longIn(request, 0) != 0;
  }

  /** Completes a heartbeat after its decision. */
  private final class OnHeartbeat implements Reply<Boolean>, HeartbeatAcks.Waiting {
    private final BrokerHeartbeatRequestData request;
    private final long arrivedMs;
    private final boolean wasFenced;
    private final Reply<BrokerHeartbeatResponseData> reply;

    OnHeartbeat(
        BrokerHeartbeatRequestData request,
        long arrivedMs,
        boolean wasFenced,
        Reply<BrokerHeartbeatResponseData> reply) {
      this.request = request;
      this.arrivedMs = arrivedMs;
      this.wasFenced = wasFenced;
      this.reply = reply;
    }

    @Override
    public void succeed(Boolean recorded) {
      if (recorded) {
        respond();
      } else {
        acks.await(this);
        ackRecords.appendWithin(ackDelayMs(request, clock.monotonicMs()));
      }
      BrokerRegistration broker = loop.image().cluster().broker(request.brokerId());
      boolean isCurrent = broker != null && broker.epoch() == request.brokerEpoch();
      if (isCurrent) {
        succession.onHeartbeat(broker, request.wantShutDown(), arrivedMs);
      }
      // A request with an older metadata offset may be a delayed copy from before the broker was
      // unfenced.
      boolean knowsFencing = HeartbeatDecision.knowsSuccessors(context, request);
      if (isCurrent && wasFenced && broker.fenced() && request.wantFence() && knowsFencing) {
        // A fenced broker that asks to stay fenced has stopped leading.
        markStopped(request.brokerId());
      }
      electReady();
      scheduleCheck();
    }

    @Override
    public void respond() {
      BrokerHeartbeatResponseData response;
      try {
        response = HeartbeatDecision.response(loop.image(), request);
      } catch (RejectedException e) {
        reply.fail(e.toApiException());
        return;
      }
      if (!response.isFenced()) {
        if (!HeartbeatDecision.knowsSuccessors(context, request)) {
          // An error grants no lease, and makes brokers of every release retry soon.
          reply.fail(
              Errors.OFFSET_NOT_AVAILABLE.exception(
                  "Broker %d gets no lease until it has applied metadata offset %d."
                      .formatted(
                          request.brokerId(),
                          context.liveness().neededOffset(request.brokerId()))));
          return;
        }
        context.liveness().onResponseSent(request.brokerId(), arrivedMs, clock.monotonicMs());
      }
      BrokerRegistration broker = loop.image().cluster().broker(request.brokerId());
      SessionTimeoutField.put(response, context.liveness().sessionMs(requireNonNull(broker)));
      clocks.addMedianTo(response);
      if (isConfirmation(request)) {
        PrivateField.CONFIRMATION.putLong(response, loop.image().offset());
      }
      reply.succeed(response);
    }

    @Override
    public void abort() {
      reply.fail(DecisionLoop.notActive());
    }

    @Override
    public void fail(Throwable cause) {
      reply.fail(cause);
    }
  }

  /** Completes a registration, which proves that the previous incarnation has stopped. */
  private final class OnRegistered implements Reply<RegistrationDecision.Registered> {
    private final int brokerId;
    private final Reply<Long> reply;

    OnRegistered(int brokerId, Reply<Long> reply) {
      this.brokerId = brokerId;
      this.reply = reply;
    }

    @Override
    public void succeed(RegistrationDecision.Registered registered) {
      long epoch = registered.brokerEpoch();
      if (registered.isNew()) {
        context.liveness().onRegistered(brokerId, epoch, config.standalone(), clock.monotonicMs());
        context.handovers().onStopped(brokerId);
        BrokerRegistration broker = loop.image().cluster().broker(brokerId);
        if (broker != null) {
          succession.onRegistered(broker, clock.monotonicMs());
        }
      }
      reply.succeed(epoch);
      electReady();
    }

    @Override
    public void fail(Throwable cause) {
      reply.fail(cause);
    }
  }

  /** Ends the leases of stopped brokers once their fencing has committed. */
  private class OnStopped implements Reply<List<Integer>> {
    @Override
    public void succeed(List<Integer> brokerIds) {
      brokerIds.forEach(ClusterControl.this::markStopped);
      electReady();
    }

    @Override
    public void fail(Throwable cause) {
      LOG.warn("Failed to fence brokers: {}", cause.getMessage());
      scheduleCheck();
    }
  }

  /**
   * Completes the fencing of expired sessions. Until then, the periodic check starts no second
   * decision for them.
   */
  private final class OnSilentFenced extends OnStopped {
    @Override
    public void succeed(List<Integer> brokerIds) {
      fencingSilent = false;
      super.succeed(brokerIds);
    }

    @Override
    public void fail(Throwable cause) {
      fencingSilent = false;
      super.fail(cause);
    }
  }

  /** The reply for decisions that the controller starts itself; it only logs failures. */
  static final class LoggingReply<T> implements Reply<T> {
    @Override
    public void succeed(T result) {}

    @Override
    public void fail(Throwable cause) {
      // A change of leader is routine, and the next active controller takes over the work.
      if (!(cause instanceof NotControllerException)) {
        LOG.warn("A controller operation failed: {}", cause.getMessage());
      }
    }
  }

  /** Starts the next round of elections when one has finished. */
  private final class AfterElection implements Reply<Boolean> {
    @Override
    public void succeed(Boolean done) {
      electing = false;
      electReady();
    }

    @Override
    public void fail(Throwable cause) {
      electing = false;
      LOG.warn("Failed to elect leaders: {}", cause.getMessage());
      scheduleCheck();
    }
  }
}
