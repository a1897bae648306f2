package dev.tidemark.membership;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.virtual.VirtualClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("random")
class LeaderLeaseLincheckTest {
  private static final long SESSION_MS = 9_000;

  /** The old term has expired by the wall clock, and the new one by the monotonic clock. */
  @Test
  void noShardCombinesTwoExpiredTermsIntoALease() {
    explore(() -> {
      VirtualClock clock = new VirtualClock(0);
      LeaderLease lease = LeaderLease.needed(clock, SESSION_MS);
      long sentMs = clock.monotonicMs();
      lease.grant(sentMs, clock.wallMs(), SESSION_MS);
      clock.jumpWallMs(60_000);
      long sentWallMs = clock.wallMs();
      clock.advanceMs(3_000);
      inParallel(
          () -> lease.grant(sentMs, sentWallMs, 2_000),
          () -> assertFalse(lease.isHeld(clock.monotonicMs())));
    });
  }
}
