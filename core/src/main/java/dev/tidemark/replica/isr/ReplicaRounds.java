package dev.tidemark.replica.isr;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Numbers the replica rounds of one shard's leaders. Each response to a follower's Fetch starts a
 * round. The first request that the follower sends after receiving the response confirms it, for
 * the partitions that are still in the session. A delayed Fetch thus confirms only an old round.
 *
 * <p>A round's number is its start on the monotonic clock, raised where necessary to be unique.
 * Safety relies only on the order of the numbers. Owned by the shard.
 */
public final class ReplicaRounds {
  /** Below every round. */
  public static final long NONE = Long.MIN_VALUE;

  private static final long SESSION_END_AGE_NS = 1_500_000_000;

  private final Clock clock;
  private final Timers timers;
  private final Set<Runnable> sessions = new LinkedHashSet<>();
  private Runnable listener = () -> {};
  private long last = NONE;
  private long requested = NONE;
  private boolean isWakeUpScheduled;

  public ReplicaRounds(Clock clock, Timers timers) {
    this.clock = clock;
    this.timers = timers;
  }

  /** Returns a number above all earlier ones. */
  public long next() {
    last = Math.max(last + 1, clock.monotonicNs());
    return last;
  }

  /** The lowest number of a round that has started within the last {@code ms}. */
  public long startedWithin(long ms) {
    return clock.monotonicNs() - ms * 1_000_000;
  }

  /**
   * The round that still counts for a follower whose session has ended. It is older by half of what
   * counts as recent, which is time enough to reconnect. A follower that does not has probably left
   * for a successor.
   */
  public static long afterSessionEnd(long round) {
    return round == NONE ? NONE : round - SESSION_END_AGE_NS;
  }

  /** Makes all sessions start a round, whose number is above the returned one. */
  public long request() {
    requested = next();
    if (!isWakeUpScheduled) {
      timers.schedule(0, this::wakeUp);
      isWakeUpScheduled = true;
    }
    return requested;
  }

  private void wakeUp() {
    isWakeUpScheduled = false;
    List.copyOf(sessions).forEach(Runnable::run);
  }

  /** Whether a session that has confirmed {@code round} must respond without waiting. */
  public boolean isRequestedAfter(long round) {
    return requested > round;
  }

  /** Runs {@code wakeUp} whenever a round is requested. */
  public void addSession(Runnable wakeUp) {
    sessions.add(wakeUp);
  }

  public void removeSession(Runnable wakeUp) {
    sessions.remove(wakeUp);
  }

  /** Called when a session has confirmed a round. */
  public void onConfirmed() {
    listener.run();
  }

  public void setListener(Runnable onConfirmed) {
    listener = onConfirmed;
  }
}
