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
 * Injects faults drawn from a seed, in concurrent lanes: machines, links, metadata, shards,
 * background tasks, voter changes, moves between log directories, and other admin requests. In each
 * lane, a fault lasts a while and is undone, and the next one follows after a pause.
 *
 * <p>A topic that does not sync survives a power loss only through replication, so a machine loses
 * power or its disk only while all replicas are in sync.
 */
public final class FaultMix {
  private static final long NS_PER_MS = 1_000_000;

  private final SimulatedCluster cluster;
  private final Emphasis emphasis;
  private final Set<Integer> without;
  private final CommittedState committed;
  private final boolean syncs;
  private final Map<FaultKind.Lane, FaultLane> lanes = new EnumMap<>(FaultKind.Lane.class);
  private final Map<FaultKind, Integer> counts = new EnumMap<>(FaultKind.class);
  private final List<String> faultLog = new ArrayList<>();
  private @Nullable FaultContext lastingContext;

  /**
   * Creates the lanes, which are idle until {@link #start}.
   *
   * @param without the numbers of faults to skip; the others are unchanged
   * @param topic the main topic
   * @param syncs whether topics sync before they acknowledge
   */
  public FaultMix(
      SimulatedCluster cluster,
      SeededRandomness randomness,
      Map<FaultKind, FaultShape> shapes,
      Emphasis emphasis,
      Set<Integer> without,
      String topic,
      int partitions,
      boolean syncs,
      CommittedState committed) {
    this.cluster = cluster;
    this.emphasis = emphasis;
    this.without = without;
    this.committed = committed;
    this.syncs = syncs;
    for (FaultKind.Lane lane : FaultKind.Lane.values()) {
      Map<FaultKind, FaultShape> drawn = new EnumMap<>(FaultKind.class);
      boolean isIdle = emphasis.silences(lane, randomness.fork("idle " + lane.name()));
      shapes.forEach((kind, shape) -> {
        if (kind.lane() == lane && !(isIdle && shape.equals(FaultShape.ANY))) {
          drawn.put(kind, emphasis.shapeOf(kind, shape.draw(kind, randomness.fork(kind.name()))));
        }
      });
      FaultContext context =
          new FaultContext(cluster, randomness.fork(lane.name()), topic, partitions);

      if (lane != FaultKind.Lane.LAST) {
        lanes.put(lane, new FaultLane(this, context, lane, drawn, committed));
      } else if (drawn.values().stream().anyMatch(shape -> shape.rate() > 0)) {
        lastingContext = context;
      }
    }
  }

  /** Starts injecting faults, until {@link #stop}. */
  public void start() {
    lanes.values().forEach(FaultLane::start);
  }

  /** Stops injecting new faults. */
  public void stop() {
    lanes.values().forEach(FaultLane::stop);
  }

  /** Whether all faults have ended, after {@link #stop}. */
  public boolean isOver() {
    return lanes.values().stream().allMatch(FaultLane::isIdle) && !repeatsExceptions();
  }

  /** Whether contained exceptions are still to be thrown again, for which clients must go on. */
  public boolean repeatsExceptions() {
    return lanes.values().stream().anyMatch(FaultLane::repeatsExceptions);
  }

  /** A line for each injected fault, with its time. */
  public List<String> faultLog() {
    return faultLog;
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
  public @Nullable LastingFault startLasting() {
    int number = FaultKind.Lane.LAST.firstNumber;
    FaultContext context = lastingContext;
    if (context == null || isSkipped(number)) {
      return null;
    }
    List<ClusterNode> brokers = context.shuffled().stream().filter(ClusterNode::isBroker).toList();
    recordFault(number, FaultKind.NEVER_RETURNS, brokers);
    return LastingFault.inject(context, committed, brokers, syncs, details());
  }

  Emphasis emphasis() {
    return emphasis;
  }

  boolean syncs() {
    return syncs;
  }

  boolean isSkipped(int number) {
    return without.contains(number);
  }

  /** Whether the cluster's guarantees would survive this fault in the current state. */
  boolean isSurvivable(FaultKind kind) {
    boolean isReplacingDisk = lanes.values().stream().anyMatch(FaultLane::isWithoutDisk);
    return switch (kind) {
      case POWER_LOSS, DISK_ERRORS -> syncs || committed.isFullyInSync();
      case POWER_LOSS_ALL -> syncs;
      case BIT_ROT, LOST_REPLICA, SHORTENED_REPLICA, LOST_SEGMENT, DAMAGED_FILE, REMOUNT ->
          committed.isFullyInSync();
      case EMPTY_DISK, RESTORED_DISK, OUTAGE_AND_DISK_LOSS, DAMAGED_METADATA ->
          committed.isFullyInSync()
              && isIdle(FaultKind.Lane.LINKS)
              && isIdle(FaultKind.Lane.METADATA)
              && isIdle(FaultKind.Lane.SHARDS)
              && isIdle(FaultKind.Lane.VOTERS);
      case AMBUSH -> !isReplacingDisk;
      case PAUSE_BACKGROUND -> true;
      default ->
          !isReplacingDisk
              || kind.lane() == FaultKind.Lane.REQUESTS
              || kind == FaultKind.MOVE_LOG_DIR;
    };
  }

  private boolean isIdle(FaultKind.Lane lane) {
    FaultLane one = lanes.get(lane);
    return one == null || one.isIdle();
  }

  void recordFault(int number, FaultKind kind, List<ClusterNode> nodes) {
    counts.merge(kind, 1, Integer::sum);
    String where =
        kind.lane() == FaultKind.Lane.REQUESTS || kind == FaultKind.PAUSE_BACKGROUND
            ? ""
            : " of " + nodes.get(0).host() + " (and " + nodes.get(1).host() + ")";
    long nowMs = cluster.scheduler.nowNs() / NS_PER_MS;
    faultLog.add("%,d ms: fault %d, %s%s".formatted(nowMs, number, kind.word(), where));
  }

  /**
   * Returns a consumer that appends details to the log line of the fault injected last. It keeps
   * appending to that line after later faults are logged.
   */
  Consumer<String> details() {
    int line = faultLog.size() - 1;
    return detail -> faultLog.set(line, faultLog.get(line) + "; " + detail);
  }
}
