package dev.tidemark.membership;

import dev.tidemark.env.Clock;

/** A lease that a test grants and revokes. */
public final class GrantedLease {
  private final Clock clock;
  private final LeaderLease lease;
  private final long sessionMs;

  public GrantedLease(Clock clock, long sessionMs) {
    this.clock = clock;
    this.sessionMs = sessionMs;
    this.lease = LeaderLease.needed(clock, sessionMs);
  }

  public LeaderLease lease() {
    return lease;
  }

  /** As if the controller had acknowledged a heartbeat that was sent now. */
  public void renew() {
    renew(sessionMs);
  }

  /** Renews the lease as a controller with this session timeout would. */
  public void renew(long grantedSessionMs) {
    lease.grant(clock.monotonicMs(), clock.wallMs(), grantedSessionMs);
  }

  /** As if the controller had been found dead. */
  public void startElection() {
    lease.onControllerElection();
  }

  /** As if the connection to the controller had broken. */
  public void lose() {
    lease.revoke();
  }
}
