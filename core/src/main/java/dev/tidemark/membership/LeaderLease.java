package dev.tidemark.membership;

import dev.tidemark.env.Clock;
import dev.tidemark.metadata.BrokerControlSettings;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Whether this broker may serve as a leader. It may from a heartbeat that the controller has
 * acknowledged, counted from when that was sent, for a session less a margin, of this broker or of
 * that controller, whichever is the shorter; and not after the connection to the controller has
 * broken, for the controller may find out that nobody serves here and let others lead. Shard 0
 * grants and revokes it. Every shard reads it, and sees a revocation at once.
 *
 * <p>Time is that of the monotonic clock, which may stand still while the machine is suspended: a
 * wall clock that has got ahead of it by the margin ends the lease as well.
 */
public final class LeaderLease {
  /** Long enough to reconnect to the controller; the margin of Kafka's default session. */
  private static final long RENEWAL_WAIT_MS = 1_000;

  /** Long enough for a controller election with the default timeouts, and a split vote. */
  private static final long ELECTION_WAIT_MS = 3_000;

  private final Clock clock;
  private final boolean isNeeded;
  private final List<Runnable> onGranted = new CopyOnWriteArrayList<>();
  private Runnable renewal = () -> {};
  private long grantedMs = Long.MIN_VALUE; // when the heartbeat was sent that it rests on
  private volatile Term term;
  private volatile long sessionEndMs = Long.MIN_VALUE;

  private volatile long electionEndMs = Long.MIN_VALUE;

  private record Term(long endMs, long marginMs, long wallAheadMs) {}

  private LeaderLease(Clock clock, boolean isNeeded, long sessionMs) {
    this.clock = clock;
    this.isNeeded = isNeeded;
    this.term =
        new Term(
            Long.MIN_VALUE, isNeeded ? sessionMs - BrokerControlSettings.leaseMs(sessionMs) : 0, 0);
  }

  /** A lease that is yet to be granted; {@code sessionMs} is broker.session.timeout.ms. */
  public static LeaderLease needed(Clock clock, long sessionMs) {
    return new LeaderLease(clock, true, sessionMs);
  }

  /** For a node whose controller can let nobody else lead, and for Kafka's behaviour. */
  public static LeaderLease notNeeded(Clock clock) {
    return new LeaderLease(clock, false, 0);
  }

  /**
   * True when this broker may answer as a leader.
   *
   * @param nowMs of the monotonic clock
   */
  public boolean isHeld(long nowMs) {
    Term now = term;
    return !isNeeded
        || (nowMs < now.endMs && clock.wallMs() - nowMs - now.wallAheadMs < now.marginMs);
  }

  /** False if {@link #isHeld} is always true. */
  boolean isEnabled() {
    return isNeeded;
  }

  /** How long after its end others may lead at the earliest; 0 where it is not needed. */
  long marginMs() {
    return term.marginMs;
  }

  /**
   * How long a request waits for a renewal. After an early revocation that can exceed the margin,
   * since the session still runs and this broker probably stays the leader.
   */
  public long renewalWaitMs(long nowMs) {
    long sessionLeftMs = Math.max(nowMs, sessionEndMs) - nowMs;
    return Math.max(marginMs(), Math.min(sessionLeftMs, RENEWAL_WAIT_MS));
  }

  /**
   * How much longer a request that has waited since {@code sinceMs} waits for the next controller;
   * 0 if no election is under way. That controller gives this broker a whole session, so a client
   * would find no other leader.
   */
  public long electionWaitMs(long sinceMs, long nowMs) {
    return Math.max(nowMs, Math.min(electionEndMs, sinceMs + ELECTION_WAIT_MS)) - nowMs;
  }

  /** The active controller is gone, or another has been elected. */
  void onControllerElection() {
    electionEndMs = clock.monotonicMs() + ELECTION_WAIT_MS;
  }

  /** {@code action} runs on shard 0 each time the lease is granted after it was not held. */
  public void whenGranted(Runnable action) {
    onGranted.add(action);
  }

  /** {@code action} asks the controller for the lease at once. */
  void onWanted(Runnable action) {
    renewal = action;
  }

  /** Somebody waits for the lease: it need not wait for the next heartbeat. On shard 0. */
  public void want() {
    renewal.run();
  }

  /**
   * The heartbeat that was sent at these times of both clocks is acknowledged.
   *
   * @param sessionMs after so long without another one the controller lets others lead
   */
  void grant(long sentMs, long sentWallMs, long sessionMs) {
    boolean wasHeld = isHeld(clock.monotonicMs());
    long leaseMs = BrokerControlSettings.leaseMs(sessionMs);
    if (sentMs >= grantedMs) {
      grantedMs = sentMs;
      electionEndMs = Long.MIN_VALUE;
      sessionEndMs = sentMs + sessionMs;
      long endMs = sentMs + leaseMs;
      term = new Term(endMs, isNeeded ? sessionMs - leaseMs : 0, sentWallMs - sentMs);
    }
    if (!wasHeld && isHeld(clock.monotonicMs())) {
      onGranted.forEach(Runnable::run);
    }
  }

  /** Nothing is served until the next grant. */
  void lose() {
    grantedMs = Long.MIN_VALUE;
    term = new Term(Long.MIN_VALUE, marginMs(), 0);
  }
}
