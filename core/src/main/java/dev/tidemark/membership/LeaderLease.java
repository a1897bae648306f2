package dev.tidemark.membership;

import dev.tidemark.env.Clock;
import dev.tidemark.metadata.BrokerControlConfig;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * This broker's permission to serve as a leader without asking its followers. An acknowledged
 * heartbeat grants the lease for one session timeout minus a margin, counted from when the
 * heartbeat was sent. The shorter of the broker's and the controller's session timeouts applies. A
 * {@linkplain #isStrict strict} lease is revoked when the connection to the controller closes.
 * Shard 0 grants and revokes it. Every shard reads it, and sees a revocation at once.
 *
 * <p>The lease is measured on the monotonic clock, which may stop while the machine is suspended.
 * So the lease also expires if, since the grant, the wall clock has run ahead of the monotonic
 * clock by the margin.
 */
public final class LeaderLease {
  /**
   * Long enough to reconnect to the controller. It equals the lease margin under Kafka's default
   * session timeout.
   */
  private static final long RENEWAL_WAIT_MS = 1_000;

  /** Long enough for a controller election with the default timeouts, and a split vote. */
  private static final long ELECTION_WAIT_MS = 3_000;

  private final Clock clock;
  private final boolean isNeeded;
  private final List<Runnable> onGranted = new CopyOnWriteArrayList<>();
  private final Refusals refusals;
  private Runnable renewal = () -> {};
  private long grantedMs = Long.MIN_VALUE; // when the heartbeat that granted the lease was sent
  private volatile Term term;
  private volatile boolean isStrict = true;
  private volatile boolean hasStopped;
  private volatile long sessionEndMs = Long.MIN_VALUE;

  private volatile long electionEndMs = Long.MIN_VALUE;

  private record Term(long endMs, long marginMs, long wallAheadMs) {}

  private LeaderLease(Clock clock, boolean isNeeded, long sessionMs) {
    this.clock = clock;
    this.isNeeded = isNeeded;
    this.refusals = new Refusals(() -> isHeld(clock.monotonicMs()));
    this.term =
        new Term(
            Long.MIN_VALUE, isNeeded ? sessionMs - BrokerControlConfig.leaseMs(sessionMs) : 0, 0);
  }

  /** A lease that is yet to be granted; {@code sessionMs} is broker.session.timeout.ms. */
  public static LeaderLease needed(Clock clock, long sessionMs) {
    return new LeaderLease(clock, true, sessionMs);
  }

  /**
   * A lease that is always held: for a standalone node, and for {@code tidemark.leader.lease=off},
   * which is Kafka's behavior.
   */
  public static LeaderLease notNeeded(Clock clock) {
    return new LeaderLease(clock, false, 0);
  }

  /**
   * Whether this broker may respond as a leader.
   *
   * @param nowMs from the monotonic clock
   */
  public boolean isHeld(long nowMs) {
    Term current = term;
    return !isNeeded
        || (nowMs < current.endMs
            && clock.wallMs() - nowMs - current.wallAheadMs < current.marginMs);
  }

  /** Whether the lease has ended, or ends within its margin unless it is renewed. */
  boolean isEnding(long nowMs) {
    Term current = term;
    return isNeeded && (nowMs + current.marginMs >= current.endMs || !isHeld(nowMs));
  }

  /** How long it takes until the lease {@linkplain #isEnding is ending}; 0 if it is. */
  long untilEndingMs(long nowMs) {
    Term current = term;
    return Math.max(nowMs + current.marginMs, current.endMs) - current.marginMs - nowMs;
  }

  /** What the broker refuses while it lacks this lease. */
  public Refusals refusals() {
    return refusals;
  }

  /** Whether no replica round can take the place of the lease. */
  public boolean isStrict() {
    return isStrict || hasStopped;
  }

  /** Follows the broker's config and the cluster's feature level. Call on shard 0. */
  public void setStrict(boolean strict) {
    isStrict = strict || !isNeeded;
  }

  /** Ends all serving, for a shutdown. */
  void stop() {
    hasStopped = true;
    revoke();
  }

  /** False if {@link #isHeld} is always true. */
  boolean isEnabled() {
    return isNeeded;
  }

  /**
   * The minimum time between the lease's expiry and another broker's election; 0 if the lease is
   * disabled.
   */
  long marginMs() {
    return term.marginMs;
  }

  /**
   * How long a request waits for a renewal. After an early revocation this can exceed the margin,
   * since the session is still valid and this broker probably stays the leader.
   */
  public long renewalWaitMs(long nowMs) {
    long sessionLeftMs = Math.max(nowMs, sessionEndMs) - nowMs;
    return Math.max(marginMs(), Math.min(sessionLeftMs, RENEWAL_WAIT_MS));
  }

  /**
   * How much longer a request that has waited since {@code sinceMs} should wait for a new active
   * controller; 0 if no controller election is in progress. Waiting is better than failing: the new
   * controller gives this broker a full session, so the client would find no other leader.
   */
  public long electionWaitMs(long sinceMs, long nowMs) {
    return Math.max(nowMs, Math.min(electionEndMs, sinceMs + ELECTION_WAIT_MS)) - nowMs;
  }

  /** Records that the active controller was lost or replaced. */
  void onControllerElection() {
    electionEndMs = clock.monotonicMs() + ELECTION_WAIT_MS;
  }

  /** Adds an action that runs on shard 0 whenever the lease changes from not held to held. */
  public void whenGranted(Runnable action) {
    onGranted.add(action);
  }

  /** Sets the action that sends a heartbeat to renew the lease. */
  void setRenewalAction(Runnable action) {
    renewal = action;
  }

  /** Requests a renewal without waiting for the next periodic heartbeat. Call on shard 0. */
  public void requestRenewal() {
    renewal.run();
  }

  /**
   * Grants the lease for an acknowledged heartbeat that was sent at the given times.
   *
   * @param sessionMs how long the controller waits for another heartbeat before it elects other
   *     leaders
   */
  void grant(long sentMs, long sentWallMs, long sessionMs) {
    boolean wasHeld = isHeld(clock.monotonicMs());
    long leaseMs = BrokerControlConfig.leaseMs(sessionMs);
    if (sentMs >= grantedMs) {
      grantedMs = sentMs;
      electionEndMs = Long.MIN_VALUE;
      sessionEndMs = sentMs + sessionMs;
      long endMs = sentMs + leaseMs;
      term = new Term(endMs, isNeeded ? sessionMs - leaseMs : 0, sentWallMs - sentMs);
    }
    if (!wasHeld && isHeld(clock.monotonicMs())) {
      refusals.onLeaseGranted();
      onGranted.forEach(Runnable::run);
    }
  }

  /** Revokes the lease until the next grant. */
  void revoke() {
    grantedMs = Long.MIN_VALUE;
    term = new Term(Long.MIN_VALUE, marginMs(), 0);
  }
}
