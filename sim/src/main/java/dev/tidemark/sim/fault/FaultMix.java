package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults drawn from a seed, in concurrent lanes: machines, links, metadata, shards, background tasks, voter changes, moves between log directories, and other admin requests. In each lane, a fault lasts a while and is undone, and the next one follows after a pause.
 *
 * <p>A topic that does not sync survives a power loss only through replication, so the next machine loses power or its disk only when all replicas are in sync again.
 */
public final class FaultMix {
  private static final long NS_PER_MS = 1_000_000;

  private final SimulatedCluster cluster;
  private final Set<Integer> without;
  private final Committed committed;
  private final boolean syncs;
  private final Map<FaultKind.Lane, FaultLane> lanes = new EnumMap<>(FaultKind.Lane.class);
  private final Map<FaultKind, Integer> counts = new EnumMap<>(FaultKind.class);
  private final List<String> story = new ArrayList<>();
  private @Nullable FaultStage lastStage;

  /**
 * Creates the lanes, which are idle until {@link #begin}.
 *
 * @param without the numbers of faults to skip; the others are unchanged
 * @param topic the main topic
 * @param syncs whether topics sync before they acknowledge
 */
  public FaultMix(
      SimulatedCluster cluster,
      SeededRandomness randomness,
      Map<FaultKind, FaultShape> shapes,
      Set<Integer> without,
      String topic,
      int partitions,
      boolean syncs,
      Committed committed) {
    this.cluster = cluster;
    this.without = without;
    this.committed = committed;
    this.syncs = syncs;
    for (FaultKind.Lane lane : FaultKind.Lane.values()) {
      Map<FaultKind, FaultShape> drawn = new EnumMap<>(FaultKind.class);
      shapes.forEach(
          (kind, shape) -> {
            if (kind.lane() == lane) {
              drawn.put(kind, shape.draw(kind, randomness.fork(kind.name())));
            }
          });
      FaultStage stage = new FaultStage(cluster, randomness.fork(lane.name()), topic, partitions);

      if (lane != FaultKind.Lane.LAST) {
        lanes.put(lane, new FaultLane(this, stage, lane, drawn, committed));
      } else if (drawn.values().stream().anyMatch(shape -> shape.rate() > 0)) {
        lastStage = stage;
      }
    }
  }

  /** Starts injecting faults, until {@link #end}. */
  public void begin() {
    lanes.values().forEach(FaultLane::begin);
  }

  /** Stops injecting new faults. */
  public void end() {
    lanes.values().forEach(FaultLane::end);
  }

  /** Whether all faults have ended, after {@link #end}. */
  public boolean isOver() {
    return lanes.values().stream().allMatch(FaultLane::isResting);
  }

  /** A line for each injected fault, with its time. */
  public List<String> story() {
    return story;
  }

  /** The numbers of all faults, including skipped ones. */
  public List<Integer> numbers() {
    return lanes.values().stream().flatMap(lane -> lane.numbers().stream()).toList();
  }

  /** The number of injected faults of each kind. */
  public Map<FaultKind, Integer> counts() {
    return counts;
  }

  /** Starts the run's lasting fault, if it has one. All replicas must be in sync. */
  public @Nullable LastingFault beginLasting() {
    int number = FaultKind.Lane.LAST.firstNumber;
    FaultStage stage = lastStage;
    if (stage == null || isLeftOut(number)) {
      return null;
    }
    List<ClusterNode> brokers = stage.shuffled().stream().filter(ClusterNode::isBroker).toList();
    note(number, FaultKind.NEVER_RETURNS, brokers);
    return LastingFault.begin(stage, brokers, syncs, details());
  }

  boolean syncs() {
    return syncs;
  }

  boolean isLeftOut(int number) {
    return without.contains(number);
  }

  /** Whether the cluster's guarantees would survive this fault in the current state. */
  boolean isWithinPromise(FaultKind kind) {
    boolean begins = lanes.values().stream().anyMatch(FaultLane::isWithoutDisk);
    return switch (kind) {
      case POWER_LOSS, DISK_ERRORS -> syncs || committed.isWhole();
      case POWER_LOSS_ALL -> syncs;
      case BIT_ROT, LOST_REPLICA, SHORTENED_REPLICA, LOST_SEGMENT, DAMAGED_FILE, REMOUNT ->
          committed.isWhole();
      case EMPTY_DISK, RESTORED_DISK, OUTAGE_AND_DISK_LOSS ->
          committed.isWhole()
              && isResting(FaultKind.Lane.LINKS)
              && isResting(FaultKind.Lane.METADATA)
              && isResting(FaultKind.Lane.SHARDS)
              && isResting(FaultKind.Lane.VOTERS);
      case AMBUSH -> !begins;
      case PAUSE_BACKGROUND -> true;
      default ->
          !begins || kind.lane() == FaultKind.Lane.REQUESTS || kind == FaultKind.MOVE_LOG_DIR;
    };
  }

  private boolean isResting(FaultKind.Lane lane) {
    FaultLane one = lanes.get(lane);
    return one == null || one.isResting();
  }

  void note(int number, FaultKind kind, List<ClusterNode> nodes) {
    counts.merge(kind, 1, Integer::sum);
    String where =
        kind.lane() == FaultKind.Lane.REQUESTS || kind == FaultKind.PAUSE_BACKGROUND
            ? ""
            : " of " + nodes.get(0).host() + " (and " + nodes.get(1).host() + ")";
    long nowMs = cluster.scheduler.nowNs() / NS_PER_MS;
    story.add("%,d ms: fault %d, %s%s".formatted(nowMs, number, kind.word(), where));
  }

  /** Returns a consumer that appends to the latest fault's line, even after more faults have followed. */
  Consumer<String> details() {
    int line = story.size() - 1;
    return detail -> story.set(line, story.get(line) + "; " + detail);
  }
}
