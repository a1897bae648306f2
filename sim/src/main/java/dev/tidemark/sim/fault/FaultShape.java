package dev.tidemark.sim.fault;

import dev.tidemark.virtual.SeededRandomness;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * How often faults of one kind come, and how long they last.
 *
 * @param rate its share among the kinds of its lane; with 0 it never comes
 * @param maxDurationMs 1 or more; each lasts from 1 ms up to this, where it lasts at all
 */
public record FaultShape(int rate, int maxDurationMs) {
  /** In the place of a number that the seed is to draw. */
  public static final int DRAWN = -1;

  /** All is left to the seed, even whether it comes at all. */
  public static final FaultShape ANY = new FaultShape(DRAWN, DRAWN);

  /** Few kinds that come often meet each other more than all that come seldom (swarm testing). */
  private static final List<Integer> RATES = List.of(0, 0, 1, 1, 1, 2, 8);

  private static final List<Integer> DURATIONS_MS = List.of(500, 5_000, 5_000, 5_000);

  /** A freeze or an isolation often outlasts a lease. */
  private static final int LONGER = 3;

  /** Each kind, as the seed draws it. */
  public static Map<FaultKind, FaultShape> all() {
    Map<FaultKind, FaultShape> all = new EnumMap<>(FaultKind.class);
    for (FaultKind kind : FaultKind.values()) {
      all.put(kind, ANY);
    }
    return all;
  }

  /** The same with nothing left open. */
  FaultShape draw(FaultKind kind, SeededRandomness randomness) {
    int drawnRate = RATES.get(randomness.nextInt(RATES.size()));
    int drawnMs =
        DURATIONS_MS.get(randomness.nextInt(DURATIONS_MS.size()))
            * (kind.isAimedAtLeaders() ? LONGER : 1);
    return new FaultShape(
        rate == DRAWN ? drawnRate : rate, maxDurationMs == DRAWN ? drawnMs : maxDurationMs);
  }
}
