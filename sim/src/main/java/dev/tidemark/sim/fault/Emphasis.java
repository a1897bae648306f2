package dev.tidemark.sim.fault;

import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.Map;

/**
 * What a run concentrates on. A bug that needs a long chain of conditions hardly ever shows under
 * an even mix of faults, so some runs give most of their time to a few related kinds, and draw the
 * features that those kinds act on more often.
 */
public enum Emphasis {
  NONE(Map.of()),

  /** Leaders fail in quick succession. */
  FAILOVERS(
      Map.of(
          FaultKind.KILL_IN_TURNS, new FaultShape(Emphasis.DOMINANT, 2_000),
          FaultKind.AMBUSH, new FaultShape(Emphasis.DOMINANT / 4, 2_000),
          FaultKind.POWER_LOSS_ALL, new FaultShape(1, 500))),

  /** Events throw at many call sites. */
  EXCEPTIONS(Map.of(FaultKind.THROW, new FaultShape(Emphasis.DOMINANT, 300))),

  /** Disks fail while replicas move between them. */
  DISKS(
      Map.of(
          FaultKind.DISK_ERRORS, new FaultShape(Emphasis.DOMINANT / 3, 3_000),
          FaultKind.FULL_DISK, new FaultShape(Emphasis.DOMINANT / 6, 3_000),
          FaultKind.REMOUNT, new FaultShape(Emphasis.DOMINANT / 6, 3_000),
          FaultKind.MOVE_LOG_DIR, new FaultShape(1, 500))),

  /** Leadership and replicas move among five brokers, faster than the metadata spreads. */
  HANDOVERS(Map.of(FaultKind.HANDOVER_CHURN, new FaultShape(Emphasis.DOMINANT, 500)));

  /** About five times the drawn rates of all other machine faults together. */
  private static final int DOMINANT = 240;

  private static final int PERCENT_IDLE_LANES = 70;

  private static final List<Emphasis> DRAWS =
      List.of(NONE, NONE, NONE, NONE, NONE, HANDOVERS, FAILOVERS, FAILOVERS, EXCEPTIONS, DISKS);

  @SuppressWarnings("ImmutableEnumChecker") // from Map.of
  private final Map<FaultKind, FaultShape> shapes;

  Emphasis(Map<FaultKind, FaultShape> shapes) {
    this.shapes = shapes;
  }

  /** Returns {@link #NONE} unless {@code planned} leaves the emphasized kinds to the seed. */
  public static Emphasis draw(SeededRandomness randomness, Map<FaultKind, FaultShape> planned) {
    Emphasis drawn = DRAWS.get(randomness.nextInt(DRAWS.size()));
    return drawn.shapes.keySet().stream().allMatch(kind -> FaultShape.ANY.equals(planned.get(kind)))
        ? drawn
        : NONE;
  }

  FaultShape shapeOf(FaultKind kind, FaultShape drawn) {
    return shapes.getOrDefault(kind, drawn);
  }

  /** Most other lanes stay idle, or the cluster would seldom be well enough for a long chain. */
  boolean silences(FaultKind.Lane lane, SeededRandomness randomness) {
    return this != NONE
        && !includes(lane)
        && lane != FaultKind.Lane.LAST
        && randomness.chance(PERCENT_IDLE_LANES);
  }

  boolean includes(FaultKind.Lane lane) {
    return shapes.keySet().stream().anyMatch(kind -> kind.lane() == lane);
  }
}
