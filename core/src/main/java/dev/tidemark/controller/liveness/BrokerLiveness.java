package dev.tidemark.controller.liveness;

import dev.tidemark.env.Clock;
import dev.tidemark.metadata.BrokerControlConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The active controller's in-memory state per broker: its last heartbeat, the end of its lease and
 * its applied metadata offset. The state is not replicated, so a new active controller gives every
 * broker a full session. Times are from the monotonic clock.
 *
 * <p>A broker counts its lease from when it sent a heartbeat. The controller counts from when the
 * heartbeat arrived, which is later, so it never considers a valid lease expired.
 *
 * <p>Leases run in real time. Sessions count only the silence for which the broker is to blame, so
 * they may end later, which is always safe.
 */
public final class BrokerLiveness {
  private static final long UNKNOWN = -1;
  private static final long NEVER = Long.MIN_VALUE;

  /**
   * A heartbeat is urgent if it arrives within a ninth of a session after the broker's previous
   * response.
   */
  private static final int URGENT_DIVISOR = 9;

  private final long minSessionMs;
  private final long maxSessionMs;
  private final RecentRemovals removals;
  private final Map<Integer, Contact> contacts = new TreeMap<>();
  private final Map<Integer, Long> recoveringUntilMs = new TreeMap<>();
  private long inheritedLeaseEndMs;
  private long excusedUntilMs = NEVER;

  public BrokerLiveness(BrokerControlConfig config, RecentRemovals removals) {
    this.removals = removals;
    this.minSessionMs = config.sessionTimeoutMs();
    this.maxSessionMs = config.maxSessionTimeoutMs();
  }

  /**
   * The broker's session timeout. A broker that registered a longer timeout than this controller's
   * gets it, up to the maximum, because it may send heartbeats less often.
   */
  public long sessionMs(BrokerRegistration broker) {
    return Math.max(minSessionMs, Math.min(maxSessionMs, RegisteredSession.timeoutMs(broker)));
  }

  /** Resets the state when this node becomes the active controller. */
  public void onActive(MetadataImage image, long nowMs) {
    contacts.clear();
    inheritedLeaseEndMs = nowMs + maxSessionMs;
    for (RecentRemovals.UnregisteredBroker broker : removals.unregisteredBrokers()) {
      contacts.put(
          broker.id(), new Contact(broker.epoch(), maxSessionMs, nowMs, broker.leaseEndMs()));
    }
    for (BrokerRegistration broker : image.cluster().brokers().values()) {
      // Includes fenced brokers: the previous controller may have fenced one that still has a
      // lease.
      long leaseEndMs = nowMs + Math.max(minSessionMs, RegisteredSession.timeoutMs(broker));
      inheritedLeaseEndMs = Math.max(inheritedLeaseEndMs, leaseEndMs);
      Contact contact = new Contact(broker.epoch(), sessionMs(broker), nowMs, leaseEndMs);
      contact.neededOffset = image.provenance().lastContainedOffset();
      contacts.put(broker.id(), contact);
    }
  }

  /** Tracks a new incarnation. A local broker runs in this process and needs no heartbeats. */
  public void onRegistered(int brokerId, long brokerEpoch, boolean isLocal, long nowMs) {
    Contact contact = new Contact(brokerEpoch, maxSessionMs, nowMs, nowMs);
    contact.isLocal = isLocal;
    contacts.put(brokerId, contact);
  }

  /** Records a heartbeat, whether or not it will grant a lease. */
  public void onHeartbeat(int brokerId, long brokerEpoch, long metadataOffset, long nowMs) {
    recoveringUntilMs.values().removeIf(untilMs -> nowMs >= untilMs);
    Contact contact = contacts.get(brokerId);
    if (contact != null && contact.epoch == brokerEpoch) {
      contact.silentSinceMs = nowMs;
      contact.metadataOffset = Math.max(contact.metadataOffset, metadataOffset);
    }
  }

  /**
   * Keeps the broker's session open until the result is run, since a broker sends no heartbeat
   * while it waits for the response to another.
   */
  public Runnable holdSession(int brokerId, Clock clock) {
    Contact contact = contacts.get(brokerId);
    if (contact == null) {
      return () -> {};
    }
    contact.heldHeartbeats++;
    return () -> {
      contact.heldHeartbeats--;
      contact.silentSinceMs = Math.max(contact.silentSinceMs, clock.monotonicMs() - usualDelayMs());
    };
  }

  /** The longest that a healthy controller takes for a commit or a response. */
  public long usualDelayMs() {
    return minSessionMs - BrokerControlConfig.leaseMs(minSessionMs);
  }

  /**
   * Counts the time since {@code sinceMs}, in which this controller did not run or could not
   * commit, against no broker. Overlapping periods are deducted once.
   */
  public void excuseAll(long sinceMs, long nowMs) {
    long fromMs = Math.max(sinceMs, excusedUntilMs);
    if (fromMs >= nowMs) {
      return;
    }
    excusedUntilMs = nowMs;
    for (Contact contact : contacts.values()) {
      contact.silentSinceMs = Math.min(nowMs, contact.silentSinceMs + nowMs - fromMs);
      contact.dueSinceMs = Math.min(nowMs, contact.dueSinceMs + nowMs - fromMs);
    }
  }

  /**
   * If most brokers are silent at once, the fault is more likely here, so their sessions extend up
   * to the maximum timeout. When the first ones are heard again, the others get time to follow.
   */
  public void excuseSilentMajority(MetadataImage image, long nowMs) {
    List<Contact> unfenced =
        contacts.entrySet().stream()
            .filter(entry -> isUnfenced(image, entry.getKey()))
            .map(Map.Entry::getValue)
            .toList();
    long overdueMs = 2 * minSessionMs / 3;
    List<Contact> silent =
        unfenced.stream().filter(contact -> nowMs - contact.silentSinceMs >= overdueMs).toList();
    if (silent.size() > Math.max(1, unfenced.size() / 2)) {
      for (Contact contact : silent) {
        contact.graceEndMs = Math.min(contact.silentSinceMs + maxSessionMs, nowMs + minSessionMs);
      }
    }
  }

  private static boolean isUnfenced(MetadataImage image, int brokerId) {
    BrokerRegistration broker = image.cluster().broker(brokerId);
    return broker != null && !broker.fenced();
  }

  /**
   * Extends the lease for the heartbeat that arrived at {@code arrivedMs}. Must be called before
   * the response grants that lease.
   */
  public void onGrant(BrokerRegistration broker, long arrivedMs) {
    Contact contact = contacts.get(broker.id());
    if (contact != null) {
      contact.sessionMs = sessionMs(broker);
      contact.leaseEndMs = Math.max(contact.leaseEndMs, arrivedMs + contact.sessionMs);
    }
  }

  /** Ends the lease of a broker that is proven to have stopped serving, or has reported so. */
  public void onStopped(int brokerId, long nowMs) {
    Contact contact = contacts.get(brokerId);
    if (contact != null) {
      contact.leaseEndMs = Math.min(contact.leaseEndMs, nowMs);
    }
  }

  /**
   * Records that a lease was granted in response to the heartbeat that arrived at {@code
   * arrivedMs}.
   */
  public void onResponseSent(int brokerId, long arrivedMs, long nowMs) {
    Contact contact = contacts.get(brokerId);
    if (contact != null) {
      contact.grantedMs = arrivedMs;
      contact.respondedMs = nowMs;
    }
  }

  /** Assumes that the broker did not receive its last heartbeat response. */
  public void forgetResponse(int brokerId) {
    Contact contact = contacts.get(brokerId);
    if (contact != null) {
      contact.respondedMs = NEVER;
    }
  }

  /**
   * Whether the broker's heartbeat response can be delayed: the heartbeat that last granted it a
   * lease arrived less than half a lease ago, and the new one is not urgent. False until this
   * active controller has sent the broker a response.
   */
  public boolean canDelayResponse(int brokerId, long nowMs) {
    Contact contact = contacts.get(brokerId);
    return contact != null
        && contact.respondedMs != NEVER
        && nowMs - contact.respondedMs >= contact.sessionMs / URGENT_DIVISOR
        && nowMs - contact.grantedMs < BrokerControlConfig.leaseMs(contact.sessionMs) / 2;
  }

  /**
   * Records that the broker has registered after a power loss and has reported topics that lost no
   * records.
   */
  public void onRecovering(int brokerId, long nowMs) {
    recoveringUntilMs.put(brokerId, nowMs + maxSessionMs);
  }

  /** True for about one session timeout after {@link #onRecovering}. */
  public boolean isRecovering(int brokerId) {
    return recoveringUntilMs.containsKey(brokerId);
  }

  public boolean isLocal(int brokerId) {
    Contact contact = contacts.get(brokerId);
    return contact != null && contact.isLocal;
  }

  /** The metadata offset that the broker has reported as applied; -1 before its first report. */
  public long appliedOffset(int brokerId) {
    Contact contact = contacts.get(brokerId);
    if (contact == null) {
      return UNKNOWN;
    }
    return contact.isLocal ? Long.MAX_VALUE : contact.metadataOffset;
  }

  /** Whether the broker has sent no heartbeat for a whole session. */
  boolean isSessionExpired(int brokerId, long nowMs) {
    Contact contact = contacts.get(brokerId);
    return contact == null || (!contact.isLocal && nowMs >= sessionEndMs(contact));
  }

  /**
   * When the session ends. It never ends before the lease, since a lease from an earlier controller
   * may outlast this controller's session timeout.
   */
  private long sessionEndMs(Contact contact) {
    long endMs = Math.max(contact.silentSinceMs + contact.sessionMs, contact.graceEndMs);
    return contact.heldHeartbeats > 0 ? Long.MAX_VALUE : Math.max(endMs, contact.leaseEndMs);
  }

  /** Whether the broker's last lease has expired. Also works for an unregistered broker. */
  public boolean isLeaseExpired(int brokerId, long nowMs) {
    return nowMs >= leaseEndMs(brokerId);
  }

  /** When the broker's lease expires, unless it is renewed first. */
  public long leaseEndMs(int brokerId) {
    Contact contact = contacts.get(brokerId);
    return contact == null ? inheritedLeaseEndMs : contact.leaseEndMs;
  }

  /** The unfenced brokers whose session has expired, sorted by id. */
  public List<Integer> expiredSessions(MetadataImage image, long nowMs) {
    List<Integer> expired = new ArrayList<>();
    for (int id : contacts.keySet()) {
      if (isUnfenced(image, id) && isSessionExpired(id, nowMs)) {
        expired.add(id);
      }
    }
    return expired;
  }

  /** When the next session of an unfenced broker expires; null if none can. */
  public @Nullable Long nextSessionEndMs(MetadataImage image) {
    Long next = null;
    for (Map.Entry<Integer, Contact> entry : contacts.entrySet()) {
      if (isUnfenced(image, entry.getKey()) && !entry.getValue().isLocal) {
        long endMs = sessionEndMs(entry.getValue());
        next = next == null ? endMs : Math.min(next, endMs);
      }
    }
    return next;
  }

  /** The lowest metadata offset applied by the unfenced brokers other than {@code exceptId}. */
  private long lowestOffset(MetadataImage image, int exceptId) {
    long lowest = Long.MAX_VALUE;
    for (BrokerRegistration broker : image.cluster().brokers().values()) {
      Contact contact = contacts.get(broker.id());
      if (broker.id() != exceptId && !broker.fenced() && contact != null && !contact.isLocal) {
        lowest = Math.min(lowest, contact.metadataOffset);
      }
    }
    return lowest;
  }

  /**
   * Records that the metadata up to {@code offset} fences the broker or moves one of its
   * leaderships.
   */
  public void onDeposed(int brokerId, long offset) {
    Contact contact = contacts.get(brokerId);
    if (contact != null) {
      contact.neededOffset = offset;
    }
  }

  /**
   * The metadata offset that a broker must apply before it gets a lease, so that the lease covers
   * no partition that another broker may lead. A new active controller does not know which
   * leaderships its predecessor moved, so it requires all committed metadata.
   */
  public long neededOffset(int brokerId) {
    Contact contact = contacts.get(brokerId);
    return contact == null ? UNKNOWN : contact.neededOffset;
  }

  /**
   * Tracks the progress of a broker whose heartbeat arrived at {@code arrivedMs}. Returns true if
   * the broker is unfenced and has still not applied metadata that was committed at least the
   * maximum session timeout ago.
   */
  public boolean checkStalled(BrokerRegistration broker, long committedOffset, long arrivedMs) {
    Contact contact = contacts.get(broker.id());
    if (contact == null) {
      return false;
    }
    if (broker.fenced() || contact.metadataOffset >= contact.dueOffset) {
      contact.dueOffset = committedOffset;
      contact.dueSinceMs = Math.max(arrivedMs, excusedUntilMs);
    }
    return arrivedMs - contact.dueSinceMs >= maxSessionMs;
  }

  /** Whether some broker may serve, now or later, without having applied {@code offset}. */
  public boolean mayServeBefore(MetadataImage image, long offset, long nowMs) {
    return contacts.keySet().stream()
        .anyMatch(id -> appliedOffset(id) < offset && !hasStopped(image, id, nowMs));
  }

  /**
   * Whether the lease has expired and the fencing has committed; until then a heartbeat could renew
   * the lease.
   */
  public boolean hasStopped(MetadataImage image, int brokerId, long nowMs) {
    BrokerRegistration broker = image.cluster().broker(brokerId);
    return isLeaseExpired(brokerId, nowMs) && (broker == null || broker.fenced());
  }

  /**
   * Whether an incarnation of this broker with an epoch other than {@code epoch} may hold a lease.
   */
  public boolean isLeasedToAnother(int brokerId, long epoch, long nowMs) {
    Contact contact = contacts.get(brokerId);
    return contact != null && contact.epoch != epoch && nowMs < contact.leaseEndMs;
  }

  /** The registered brokers, and the unregistered ones that may still hold a lease. */
  public List<Integer> brokers() {
    return List.copyOf(contacts.keySet());
  }

  /**
   * Records the offset at which a broker in controlled shutdown has no leaderships left. Later
   * calls are ignored.
   */
  public void onLeadershipsMoved(int brokerId, long offset) {
    Contact contact = contacts.get(brokerId);
    if (contact != null && contact.shutdownOffset == UNKNOWN) {
      contact.shutdownOffset = offset;
    }
  }

  /** Whether all other unfenced brokers have applied the offset of {@link #onLeadershipsMoved}. */
  public boolean isSafeToShutDown(MetadataImage image, int brokerId) {
    Contact contact = contacts.get(brokerId);
    return contact != null
        && contact.shutdownOffset != UNKNOWN
        && lowestOffset(image, brokerId) >= contact.shutdownOffset;
  }

  /** The state of one broker. */
  private static final class Contact {
    final long epoch;
    long sessionMs;
    long silentSinceMs;
    long leaseEndMs;
    long metadataOffset = UNKNOWN;
    long shutdownOffset = UNKNOWN;
    long neededOffset = UNKNOWN;
    long dueOffset = Long.MIN_VALUE;
    long dueSinceMs;
    long grantedMs = NEVER;
    long respondedMs = NEVER;
    long graceEndMs = NEVER;
    int heldHeartbeats;
    boolean isLocal;

    Contact(long epoch, long sessionMs, long nowMs, long leaseEndMs) {
      this.epoch = epoch;
      this.sessionMs = sessionMs;
      this.silentSinceMs = nowMs;
      this.leaseEndMs = leaseEndMs;
    }
  }
}
