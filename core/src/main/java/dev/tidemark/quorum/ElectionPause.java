package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;

/**
 * Gives a slow election time to finish before this node asks for pre-votes. Raft keeps the old
 * election timer when it learns of a new epoch, so a voter that withholds its vote would often
 * depose the winner before hearing from it.
 */
final class ElectionPause {
  private final TimeoutFloor floor;
  private final Clock clock;
  private final Randomness randomness;
  private int epoch = -1;
  private long startMs;
  private int percentOfFloor;

  ElectionPause(TimeoutFloor floor, Clock clock, Randomness randomness) {
    this.floor = floor;
    this.clock = clock;
    this.randomness = randomness;
  }

  /** Call after each poll. */
  void update(int currentEpoch, boolean hasLeader) {
    if (hasLeader) {
      percentOfFloor = 0;
    } else if (currentEpoch != epoch) {
      startMs = clock.monotonicMs();
      percentOfFloor = 80 + randomness.nextInt(40); // random, to avoid a split vote afterward
    }
    epoch = currentEpoch;
  }

  boolean isActive() {
    return clock.monotonicMs() - startMs < floor.ms() * percentOfFloor / 100;
  }
}
