package dev.tidemark.controller.broker;

import dev.tidemark.controller.config.CommitSwitch;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.env.Probe;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides a BrokerHeartbeat (KIP-631). A broker is unfenced once it has applied its own
 * registration and the leader changes caused by its last fencing. It is fenced if it asks to be, or
 * stops applying metadata. In a controlled shutdown it first leaves all ISRs and its leaderships
 * move; it may stop once all other brokers know the new leaders.
 */
public final class HeartbeatDecision {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatDecision.class);

  /** Bounds the record that a heartbeat can cause. */
  private static final int MAX_LOG_DIRS = 1_024;

  private final ElectionContext context;
  private final BrokerHeartbeatRequestData request;
  private final long arrivedMs;
  private boolean hasRegainedDirectories;

  /** {@code arrivedMs} is from the monotonic clock. */
  public HeartbeatDecision(
      ElectionContext context, BrokerHeartbeatRequestData request, long arrivedMs) {
    this.context = context;
    this.request = request;
    this.arrivedMs = arrivedMs;
  }

  /**
   * The broker's registration. Throws {@link RejectedException} if there is none or the epoch is
   * stale.
   */
  public static BrokerRegistration registration(
      MetadataImage image, int brokerId, long brokerEpoch) {
    BrokerRegistration broker = image.cluster().broker(brokerId);
    if (broker == null) {
      throw new RejectedException(
          Errors.BROKER_ID_NOT_REGISTERED, "Broker %d is not registered.".formatted(brokerId));
    }
    if (broker.epoch() != brokerEpoch) {
      throw new RejectedException(
          Errors.STALE_BROKER_EPOCH,
          "Broker %d has epoch %d, not %d: another incarnation has registered."
              .formatted(brokerId, broker.epoch(), brokerEpoch));
    }
    return broker;
  }

  /**
   * Like {@link #registration}, but also reports an unregistered broker as STALE_BROKER_EPOCH, for
   * APIs that have no other error for it.
   */
  static BrokerRegistration checkBrokerEpoch(MetadataImage image, int brokerId, long brokerEpoch) {
    BrokerRegistration broker = image.cluster().broker(brokerId);
    if (broker == null || broker.epoch() != brokerEpoch) {
      throw new RejectedException(
          Errors.STALE_BROKER_EPOCH,
          "Broker %d sent a request with epoch %d, but %s."
              .formatted(
                  brokerId,
                  brokerEpoch,
                  broker == null ? "is not registered" : "has epoch " + broker.epoch()));
    }
    return broker;
  }

  /** Decides the heartbeat. The decision's result is true if it has records. */
  public Decision<Boolean> decide(MetadataImage image) {
    BrokerRegistration broker = registration(image, request.brokerId(), request.brokerEpoch());
    MetadataDraft draft = context.draft(image);
    boolean hasReports = context.reports().onHeartbeat(request);
    context.handovers().onAcknowledged(broker.id(), request.currentMetadataOffset());
    List<ApiMessageAndVersion> switched =
        hasReports ? CommitSwitch.finishDraining(image, context, broker.id()) : List.of();
    if (!switched.isEmpty()) {
      return Decision.first(switched, this::decide);
    }
    regainDirectories(draft, broker);
    if (!loseDirectories(draft, draft.registered(broker.id()))) {
      return Decision.first(draft.records(), this::decide);
    }
    BrokerRegistration known = draft.registered(broker.id());
    boolean isStalled = context.liveness().checkStalled(known, image.offset(), arrivedMs);
    if (known.fenced()) {
      maybeUnfence(draft, known);
    } else if (isStalled) {
      LOG.warn(
          "Fencing broker {}, which has stopped applying metadata; its partitions wait for its lease to expire",
          broker.id());
      return fenceStalled(draft);
    } else if (!maybeFenceOrShutDown(draft, known)) {
      return Decision.first(draft.records(), this::decide);
    }
    if (draft.registered(broker.id()).fenced()) {
      return decisionOf(draft);
    }
    if (knowsSuccessors(context, request)) {
      context.liveness().onGrant(broker, arrivedMs);
    }
    return broker.fenced() || hasReports || hasRegainedDirectories
        ? electRemaining(draft)
        : decisionOf(draft);
  }

  /**
   * Whether the broker has applied every election that moved a leadership away from it. Only then
   * may it get a lease.
   */
  public static boolean knowsSuccessors(
      ElectionContext context, BrokerHeartbeatRequestData request) {
    return request.currentMetadataOffset() >= context.liveness().neededOffset(request.brokerId());
  }

  private Decision<Boolean> fenceStalled(MetadataDraft draft) {
    return BrokerTransitions.fenceUnproven(draft, draft.registered(request.brokerId()))
        ? decisionOf(draft)
        : Decision.first(draft.records(), later -> fenceStalled(context.draft(later)));
  }

  private static Decision<Boolean> decisionOf(MetadataDraft draft) {
    List<ApiMessageAndVersion> records = draft.records();
    return new Decision<>(records, !records.isEmpty());
  }

  private Decision<Boolean> electRemaining(MetadataDraft draft) {
    boolean done = BrokerTransitions.electOn(draft, request.brokerId());
    return done
        ? decisionOf(draft)
        : Decision.first(draft.records(), later -> electRemaining(context.draft(later)));
  }

  /** Unfences a fenced broker if it is ready. */
  private void maybeUnfence(MetadataDraft draft, BrokerRegistration broker) {
    if (!request.wantFence()
        && !request.wantShutDown()
        && !remainingDirectories(broker).isEmpty()
        && !context.handovers().isWaitedFor(broker.id()) // it may still think that it leads
        && isCaughtUp(broker, request)
        && knowsSuccessors(context, request)) {
      LOG.info("Broker {} has caught up and is unfenced", broker.id());
      BrokerTransitions.unfence(draft, broker);
    }
  }

  /**
   * Handles an unfenced broker's request to be fenced or to shut down. Returns false if the batch
   * is full.
   */
  private boolean maybeFenceOrShutDown(MetadataDraft draft, BrokerRegistration broker) {
    if (request.wantFence() && !request.wantShutDown()) {
      LOG.info("Fencing broker {} at its own request", broker.id());
      // The request may be a delayed one from before the broker was unfenced, so elections wait for
      // its lease to expire.
      return BrokerTransitions.fenceUnproven(draft, broker);
    }
    if (!request.wantShutDown()) {
      return true;
    }
    if (!broker.inControlledShutdown()) {
      LOG.info("Broker {} has started a controlled shutdown", broker.id());
      return BrokerTransitions.startControlledShutdown(draft, broker);
    }
    if (mayShutDown(draft.image(), broker)) {
      Probe.CONTROLLED_STOP.reached();
      LOG.info("Broker {} has no leaderships left and may shut down", broker.id());
      return BrokerTransitions.fence(draft, broker);
    }
    return true;
  }

  /**
   * Whether the broker leads nothing, no election is pending, and all other brokers know the new
   * leaders.
   */
  private boolean mayShutDown(MetadataImage image, BrokerRegistration broker) {
    if (context.index().leaderships(broker.id()) > 0
        || context.handovers().isWaitedFor(broker.id())
        || !context.handovers().ready().isEmpty()) {
      return false;
    }
    return context.liveness().isSafeToShutDown(image, broker.id());
  }

  /** Registers recovered log directories again, so that their replicas can be elected. */
  private void regainDirectories(MetadataDraft draft, BrokerRegistration broker) {
    Set<Uuid> all = new TreeSet<>(PrivateField.ONLINE_LOG_DIRS.uuidsIn(request));
    all.removeIf(DirectoryId::reserved);
    all.addAll(broker.directories());
    if (all.size() > broker.directories().size() && all.size() <= MAX_LOG_DIRS) {
      LOG.info("A log directory of broker {} has recovered; it now has {}", broker.id(), all);
      BrokerTransitions.regainDirectories(draft, broker, List.copyOf(all));
      hasRegainedDirectories = true;
    }
  }

  private boolean loseDirectories(MetadataDraft draft, BrokerRegistration broker) {
    List<Uuid> remaining = remainingDirectories(broker);
    if (remaining.size() == broker.directories().size()) {
      return true;
    }
    LOG.warn(
        "Log directories {} of broker {} have failed",
        broker.directoryDifference(remaining),
        broker.id());
    if (remaining.isEmpty()) {
      return BrokerTransitions.loseAllDirectories(draft, broker);
    }
    return BrokerTransitions.loseDirectories(draft, broker, remaining);
  }

  private List<Uuid> remainingDirectories(BrokerRegistration broker) {
    List<Uuid> remaining = new ArrayList<>(broker.directories());
    remaining.removeAll(request.offlineLogDirs());
    return remaining;
  }

  static boolean isCaughtUp(BrokerRegistration broker, BrokerHeartbeatRequestData request) {
    return request.currentMetadataOffset() >= broker.epoch();
  }

  /** Builds the response from the image at the time of sending. */
  public static BrokerHeartbeatResponseData response(
      MetadataImage image, BrokerHeartbeatRequestData request) {
    BrokerRegistration broker = registration(image, request.brokerId(), request.brokerEpoch());
    return new BrokerHeartbeatResponseData()
        .setIsCaughtUp(isCaughtUp(broker, request))
        .setIsFenced(broker.fenced())
        .setShouldShutDown(request.wantShutDown() && broker.fenced());
  }
}
