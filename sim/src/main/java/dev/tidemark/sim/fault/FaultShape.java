package dev.tidemark.sim.fault;

import dev.tidemark.virtual.SeededRandomness;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The rate and duration of one kind of fault.
 *
 * @param rate the weight among the kinds of its lane; 0 disables it
 * @param maxDurationMs 1 or more; a fault with a duration lasts from 1 ms up to this
 */
public record FaultShape(int rate, int maxDurationMs) {
  /** A placeholder for a value that is drawn from the seed. */
  public static final int DRAWN = -1;

  /** The seed draws both values, and may disable the fault. */
  public static final FaultShape ANY = new FaultShape(DRAWN, DRAWN);

  /**
   * The rates to draw from. They are uneven, because a few frequent kinds of faults interact more
   * than many rare ones do (swarm testing).
   */
  private static final List<Integer> RATES = List.of(0, 0, 1, 1, 1, 2, 8);

  private static final List<Integer> DURATIONS_MS = List.of(500, 5_000, 5_000, 5_000);

  /**
   * Lengthens faults that target leaders, so that a freeze or an isolation often outlasts a lease.
   */
  private static final int LEADER_FAULT_FACTOR = 3;

  /** All kinds, with the values drawn by the seed. */
  public static Map<FaultKind, FaultShape> all() {
    Map<FaultKind, FaultShape> all = new EnumMap<>(FaultKind.class);
    for (FaultKind kind : FaultKind.values()) {
      all.put(kind, ANY);
    }
    return all;
  }

  /** Returns this shape with each {@link #DRAWN} replaced by a drawn value. */
  FaultShape draw(FaultKind kind, SeededRandomness randomness) {
    // The churn takes seconds and needs spare brokers, so only an emphasis gives it a rate.
    int drawnRate =
        kind == FaultKind.HANDOVER_CHURN ? 0 : RATES.get(randomness.nextInt(RATES.size()));
    int drawnMs =
        DURATIONS_MS.get(randomness.nextInt(DURATIONS_MS.size()))
            * (kind.isAimedAtLeaders() ? LEADER_FAULT_FACTOR : 1);
    return new FaultShape(
        rate == DRAWN ? drawnRate : rate, maxDurationMs == DRAWN ? drawnMs : maxDurationMs);
  }
}
