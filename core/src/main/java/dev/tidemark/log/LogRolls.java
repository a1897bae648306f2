package dev.tidemark.log;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.function.Consumer;

/** The segment rolls of a log, which run in the background if it is served. */
public final class LogRolls {
  private final PartitionLog log;
  private final LogState state;
  private final LogStatus status;

  LogRolls(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.status = log.status();
  }

  /** Whether a roll is in progress in the background. */
  public boolean isRolling() {
    return state.background() != null && state.background().isRolling();
  }

  /** Runs {@code action} in a later event, once the roll in progress has succeeded or failed. */
  public void afterRoll(Runnable action) {
    requireNonNull(state.background()).afterRoll(action);
  }

  /**
   * Call before a coordinator's work that may append, since that append does not roll. If the log
   * is rolling, or starts to because the last such append has found the segment full, this returns
   * true and runs {@code action} {@linkplain #afterRoll after the roll}.
   */
  public boolean awaitRoll(Runnable action) {
    if (state.background() != null) {
      state.background().rollIfOverfilled();
    }
    if (isRolling()) {
      afterRoll(action);
    }
    return isRolling();
  }

  /** Completes any roll in progress, which may block. Call before another thread gets the log. */
  public void finishRoll() {
    if (state.background() != null) {
      state.background().finishRoll();
    }
  }

  /**
   * Gives up any roll in progress without blocking, for a disk that may hang. The log must get no
   * further append, and must be closed before it is reopened.
   *
   * @param later runs the callbacks that wait for the roll, in a later event
   */
  public void abandonRoll(Consumer<Runnable> later) {
    if (state.background() != null) {
      state.background().abandonRoll(later);
    }
  }

  /** Rolls a new segment, unless the active one is empty. */
  public void roll() throws IOException {
    log.activity().touch();
    finishRoll();
    if (state.segments.active().size() > 0) {
      status.change(
          "roll",
          () -> {
            state.roll(state.logEndOffset());
            return true;
          });
    }
  }
}
