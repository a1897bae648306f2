package dev.tidemark.virtual;

import dev.tidemark.env.FileSlice;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A machine: a clock, a disk, a host name on the network, and one process at a time. What a process
 * had under way is dropped with it.
 */
public final class SimNode {
  private static final long NS_PER_MS = 1_000_000;
  private static final long NS_PER_US = 1_000;

  private final String host;
  private final Scheduler scheduler;
  private final VirtualNetwork network;
  private final SeededRandomness randomness;
  private final NodeClock clock;
  private final VirtualDisk disk;
  private final List<SimShard> shards = new ArrayList<>();
  private @Nullable Incarnation process;
  private int runs;
  private int thrownInRun;
  private boolean frozen;
  private boolean working;
  private boolean showsRot;
  private Consumer<PortCall> portCalls = SimNode::ignore;
  private @Nullable ExceptionTrap trap;
  private @Nullable BiConsumer<SimShard, RuntimeException> failureHandler;
  private @Nullable SeededRandomness pauseDraws;
  private BooleanSupplier lease = () -> false;

  /** Whether it still runs: what a dead process had scheduled does nothing. */
  static final class Incarnation {
    private boolean alive = true;

    boolean isAlive() {
      return alive;
    }
  }

  /**
   * A machine that is switched on, without a process.
   *
   * @param wallMs what its wall clock shows when the simulation begins
   * @param driftPpm how much faster its clock runs, in millionths; negative = slower
   */
  public SimNode(String host, VirtualNetwork network, long seed, long wallMs, int driftPpm) {
    this.host = host;
    this.network = network;
    this.scheduler = network.scheduler();
    this.randomness = new SeededRandomness(seed).fork(host);
    this.clock = new NodeClock(scheduler, wallMs, driftPpm, () -> onPortCall(PortCall.CLOCK));
    this.disk = new VirtualDisk(randomness.fork("disk").nextLong());
    disk.useClock(clock::wallMs);
    disk.faults().onSync(this::onSync);
    disk.showLatentRotWhile(() -> showsRot);
    disk.trackSlices(this::onSliceTaken, network.heldFrames()::remove);
    disk.faults().onUse(() -> onPortCall(PortCall.FILE));
  }

  private void onSliceTaken(FileSlice slice, String path) {
    if (process != null && working) {
      network.heldFrames().add(slice, process::isAlive, path, scheduler.nowNs());
    }
  }

  private void onSync(String path) {
    if (working) { // otherwise a checker or a fault uses the disk
      shards.forEach(shard -> shard.onSync(path));
    }
  }

  public String host() {
    return host;
  }

  public NodeClock clock() {
    return clock;
  }

  public VirtualDisk disk() {
    return disk;
  }

  VirtualNetwork network() {
    return network;
  }

  Scheduler scheduler() {
    return scheduler;
  }

  /** A shard of the process that runs, which begins with the first one. */
  public SimShard newShard(String name) {
    Incarnation running = process;
    if (running == null) {
      running = new Incarnation();
      process = running;
      runs++;
      network.appear(host);
    }
    SimShard shard = new SimShard(this, running, name, randomness.fork("run " + runs + " " + name));
    shards.add(shard);
    return shard;
  }

  /** The process ends as by kill -9: its files stay as written, its connections are reset. */
  public void kill() {
    end();
    network.reset(host);
    disk.processKill();
  }

  /**
   * The machine loses power: unsynced writes may be gone, and peers hear nothing. It is switched on
   * again with the next process.
   */
  public void powerLoss() {
    end();
    network.vanish(host);
    disk.powerLoss(randomness.fork("power loss " + runs).nextLong());
  }

  /** From now on each sync takes up to so long; 0 for no time. */
  public void slowSyncs(int maxMs) {
    SeededRandomness draws = randomness.fork("syncs at " + scheduler.nowNs());
    disk.faults()
        .syncCost(
            maxMs == 0 ? bytes -> {} : bytes -> scheduler.spend(NS_PER_MS * draws.nextInt(maxMs)));
  }

  /** From now on each read and write of its process takes up to so long; 0 for no time. */
  public void slowAccess(int maxUs) {
    SeededRandomness draws = randomness.fork("access at " + scheduler.nowNs());
    disk.faults()
        .accessCost(
            () -> {
              if (working && maxUs > 0) { // who looks from outside takes no time
                scheduler.spend(NS_PER_US * draws.nextInt(maxUs));
              }
            });
  }

  /** Its process cannot use these paths, while checkers still can. */
  public void denyAccess(Predicate<String> paths) {
    disk.faults().failWhere(path -> working && paths.test(path));
  }

  /** Code of its process begins to run; {@code observer} hears of each of its port calls. */
  void enter(Consumer<PortCall> observer) {
    working = true;
    showsRot = true;
    portCalls = observer;
  }

  /** That code ends or pauses. */
  void leave() {
    working = false;
    showsRot = false;
    portCalls = SimNode::ignore;
  }

  private static void ignore(PortCall call) {}

  void onPortCall(PortCall call) {
    portCalls.accept(call);
  }

  /** Runs the inside of a port, whose own calls are not the process's. */
  void unobserved(Runnable port) {
    Consumer<PortCall> observer = portCalls;
    portCalls = SimNode::ignore;
    showsRot = false;
    port.run();
    showsRot = working;
    portCalls = observer;
  }

  /** Runs the transfer of file slices to another server, which gets latent rot with them. */
  void transferToPeer(Runnable transfer) {
    showsRot = true;
    transfer.run();
    showsRot = false;
  }

  /**
   * Arms a trap in the current process. Until that process ends, what its events throw goes to
   * {@code handler} instead of ending the run.
   */
  public void setTrap(ExceptionTrap newTrap, BiConsumer<SimShard, RuntimeException> handler) {
    trap = newTrap;
    failureHandler = handler;
  }

  public void removeTrap() {
    trap = null;
  }

  void offerToTrap(SimShard shard, boolean inBackground, PortCall call) {
    RuntimeException injected = trap == null ? null : trap.onCall(shard, inBackground, call);
    if (injected != null) {
      thrownInRun = runs;
      throw injected;
    }
  }

  /**
   * Whether its latest process was made to throw, or the one before, whose responses may be late.
   */
  public boolean hasThrown() {
    return thrownInRun > 0 && thrownInRun >= runs - 1;
  }

  boolean handlesFailures() {
    return failureHandler != null;
  }

  void onEventFailed(SimShard shard, RuntimeException failure) {
    if (failureHandler == null) {
      throw failure;
    }
    failureHandler.accept(shard, failure);
  }

  /** Whether background tasks that start from now on pause, so that events fall inside them. */
  public void pauseBackground(boolean pauses) {
    pauseDraws = pauses ? randomness.fork("pauses at " + scheduler.nowNs()) : null;
  }

  /** For a background task that starts now; null if it runs in one instant. */
  @Nullable BackgroundPauses drawPauses() {
    return pauseDraws == null ? null : new BackgroundPauses(scheduler, pauseDraws);
  }

  /** What tells whether its process may answer as a leader. */
  public void holdsLeaseWhile(BooleanSupplier condition) {
    lease = condition;
  }

  /** Of a frame that leaves now. */
  Departure departure() {
    return new Departure(scheduler.nowNs(), lease.getAsBoolean());
  }

  /** The process has ended in order; its sockets are closed by the system. */
  public void exited() {
    end();
    network.reset(host);
  }

  private void end() {
    if (process != null) {
      process.alive = false;
      process = null;
    }
    shards.clear();
    leave();
    trap = null;
    failureHandler = null;
    frozen = false;
  }

  /** Nothing of the process runs until {@link #wake}; time goes on (SIGSTOP). */
  public void freeze() {
    frozen = true;
    shards.forEach(SimShard::freeze);
  }

  /** The process goes on with what has come meanwhile (SIGCONT). */
  public void wake() {
    frozen = false;
    shards.forEach(SimShard::wake);
  }

  /** Whether its process is between {@link #freeze} and {@link #wake}. */
  public boolean isFrozen() {
    return frozen;
  }
}
