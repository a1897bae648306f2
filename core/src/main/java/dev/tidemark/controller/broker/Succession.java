package dev.tidemark.controller.broker;

import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.field.SyncedTopicsField;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Decides whether a new incarnation may take the id of a registered one. Owned by the control
 * shard; times are from the monotonic clock.
 *
 * <p>A newcomer waits until its predecessor has shut down or its lease has expired. The exception
 * is a restart at the same address: the predecessor's connection has closed, or the log directories
 * are as it left them, and only one process can lock those. A directory id alone proves nothing,
 * since a copy of the disk has it too. See docs/internals/decisions/0058-a-node-is-its-disk.md.
 */
public final class Succession {
  private static final int MAX_WAITING = 1_024;

  private final ElectionContext context;

  /** Until when each fenced broker counts as running. It has no lease to show that. */
  private final Map<Integer, Long> fencedAliveUntilMs = new HashMap<>();

  /** The same for each broker that has registered, and has yet to send a heartbeat. */
  private final Map<Integer, Long> unheardAliveUntilMs = new HashMap<>();

  private final Map<Integer, Long> disconnectedEpochs = new HashMap<>();
  private final Map<Integer, PresumedDead> presumedDead = new HashMap<>();

  /** The end of the metadata log when each waiting incarnation first asked; oldest first. */
  private final Map<Uuid, Long> waitingSinceOffset = new LinkedHashMap<>();

  /** An incarnation that was taken for dead although its lease had not expired. */
  private record PresumedDead(long epoch, long mayReturnUntilMs) {}

  public Succession(ElectionContext context) {
    this.context = context;
  }

  /** Call once a new registration has committed. */
  public void onRegistered(BrokerRegistration broker, long nowMs) {
    unheardAliveUntilMs.put(broker.id(), nowMs + context.liveness().sessionMs(broker));
  }

  /** Call once a heartbeat is decided. A fenced broker that wants to shut down does so at once. */
  public void onHeartbeat(BrokerRegistration broker, boolean wantsShutDown, long nowMs) {
    disconnectedEpochs.remove(broker.id());
    unheardAliveUntilMs.remove(broker.id());
    boolean staysFenced = broker.fenced() && !wantsShutDown;
    fencedAliveUntilMs.put(
        broker.id(), staysFenced ? nowMs + context.liveness().sessionMs(broker) : nowMs);
  }

  /** Call when the connection that carries a broker's heartbeats has closed. */
  public void onConnectionLost(BrokerRegistration broker) {
    disconnectedEpochs.put(broker.id(), broker.epoch());
  }

  /** Throws {@link RejectedException} while {@code existing} keeps the id. */
  void check(
      BrokerRegistration existing,
      BrokerRegistrationRequestData request,
      long nextOffset,
      long nowMs) {
    int id = existing.id();
    boolean hasLease = !context.liveness().isLeaseExpired(id, nowMs);
    if (existing.directoryIntersection(request.logDirs()).isEmpty()) {
      if (hasLease) {
        throw new RejectedException(
            Errors.DUPLICATE_BROKER_REGISTRATION,
            "Another broker with id %d is alive and has different log directories: give each broker its own node.id."
                .formatted(id));
      }
      return;
    }
    if (hasReturned(request, nowMs) || hasShutDown(existing, request)) {
      return;
    }
    boolean isAtOwnAddress = isAtAddressOf(existing, request);
    boolean isDisconnected = disconnectedEpochs.getOrDefault(id, -1L) == existing.epoch();
    if (isAtOwnAddress && (isDisconnected || hasFilesOf(existing, request))) {
      long untilMs = nowMs + 2 * context.liveness().sessionMs(existing);
      presumedDead.put(id, new PresumedDead(existing.epoch(), untilMs));
      return;
    }
    // A new controller assumes a lease even for a fenced broker. That must not delay a start from a
    // backup, or after a quorum recovery.
    if (nowMs < fencedAliveUntilMs.getOrDefault(id, nowMs)
        || (!isAtOwnAddress && nowMs < unheardAliveUntilMs.getOrDefault(id, nowMs))
        || (hasLease && !(isAtOwnAddress && existing.fenced()))) {
      throw waitOrStayOut(existing, request.incarnationId(), nextOffset);
    }
  }

  /**
   * A snapshot of a running machine that advertises the same address looks like a reboot. The
   * original then registers again, which shows that it was one.
   */
  private boolean hasReturned(BrokerRegistrationRequestData request, long nowMs) {
    PresumedDead last = presumedDead.get(request.brokerId());
    return last != null
        && last.epoch == request.previousBrokerEpoch()
        && nowMs < last.mayReturnUntilMs;
  }

  /** A controlled shutdown ends no lease, but leaves nothing for it to cover. */
  private boolean hasShutDown(BrokerRegistration existing, BrokerRegistrationRequestData request) {
    return existing.inControlledShutdown()
        && existing.fenced()
        && (request.previousBrokerEpoch() == existing.epoch()
            || !context.handovers().isWaitedFor(existing.id()));
  }

  /** Compares the inter-broker address, since brokers may share the one of a load balancer. */
  private static boolean isAtAddressOf(
      BrokerRegistration existing, BrokerRegistrationRequestData request) {
    Node own = InterBrokerListener.of(existing, "");
    return (own == null ? existing.nodes().stream() : Stream.of(own))
        .allMatch(at ->
            request.listeners().stream()
                .anyMatch(one -> one.host().equals(at.host()) && one.port() == at.port()));
  }

  /** A broker reports one of these only if the registered incarnation used its directories last. */
  private static boolean hasFilesOf(
      BrokerRegistration existing, BrokerRegistrationRequestData request) {
    return request.previousBrokerEpoch() == existing.epoch()
        || SyncedTopicsField.isPresent(request);
  }

  /**
   * A heartbeat may be a delayed one from a dead process. But that cannot have applied a record
   * which was written after the newcomer had started.
   */
  private RejectedException waitOrStayOut(
      BrokerRegistration existing, Uuid incarnationId, long nextOffset) {
    long sinceOffset = waitingSinceOffset.computeIfAbsent(incarnationId, id -> nextOffset);
    if (waitingSinceOffset.size() > MAX_WAITING) {
      waitingSinceOffset.remove(waitingSinceOffset.keySet().iterator().next());
    }
    int id = existing.id();
    return context.liveness().appliedOffset(id) >= sinceOffset && !existing.inControlledShutdown()
        ? new RejectedException(
            Errors.FENCED_INSTANCE_ID,
            "Broker %d is running, and this is a copy of its disk.".formatted(id))
        : new RejectedException(
            Errors.DUPLICATE_BROKER_REGISTRATION,
            "Broker %d may still run on another copy of this disk: try again.".formatted(id));
  }
}
