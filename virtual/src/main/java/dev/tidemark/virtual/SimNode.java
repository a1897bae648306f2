package dev.tidemark.virtual;

import dev.tidemark.env.FileSlice;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine: a clock, a disk, a host name, and one process at a time. A process's pending
 * events are dropped when it ends.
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
  private int incarnations;
  private int powerLosses;
  private IntSupplier remoteDelayMs = () -> 0;
  private int thrownInIncarnation;
  private boolean frozen;
  private boolean hasSlowSyncs;
  private int slowdowns;
  private boolean isInProcessCode;
  private boolean showsRot;
  private @Nullable Activity activity;
  private @Nullable ExceptionTrap trap;
  private @Nullable BiConsumer<SimShard, RuntimeException> failureHandler;
  private @Nullable SeededRandomness pauseDraws;
  private BooleanSupplier lease = () -> false;
  private Predicate<String> deniedPaths = path -> false;

  /**
   * What the process is running: an event of a shard, or one of its background tasks.
   *
   * @param beforeFileCall may pause a background task; null if it runs without pauses
   */
  record Activity(SimShard shard, boolean inBackground, @Nullable Runnable beforeFileCall) {}

  /** One process of the node. The events that a dead process had scheduled do nothing. */
  static final class Incarnation {
    private boolean alive = true;

    boolean isAlive() {
      return alive;
    }
  }

  /**
   * Creates a machine that is powered on and has no process.
   *
   * @param wallMs its wall time at the start of the simulation
   * @param driftPpm how much faster its clock runs, in parts per million; negative for slower
   */
  public SimNode(String host, VirtualNetwork network, long seed, long wallMs, int driftPpm) {
    this.host = host;
    this.network = network;
    this.scheduler = network.scheduler();
    this.randomness = new SeededRandomness(seed).fork(host);
    this.clock = new NodeClock(scheduler, wallMs, driftPpm, this);
    this.disk = new VirtualDisk(randomness.fork("disk").nextLong());
    disk.useClock(clock::wallMs);
    disk.faults().onSync(this::onSync);
    disk.showLatentRotWhile(() -> showsRot);
    disk.trackSlices(this::onSliceTaken, network.heldFrames()::remove);
    disk.faults().onUse(() -> onPortCall(PortCall.FILE));
  }

  private void onSliceTaken(FileSlice slice, String path) {
    if (process != null && isInProcessCode) {
      network.heldFrames().add(slice, process::isAlive, path, scheduler.nowNs());
    }
  }

  private void onSync(String path) {
    if (isInProcessCode) { // otherwise a checker or a fault injector is using the disk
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

  /** Adds a shard to the running process. The first shard starts the process. */
  public SimShard newShard(String name) {
    Incarnation running = process;
    if (running == null) {
      running = new Incarnation();
      process = running;
      incarnations++;
      network.powerOn(host);
    }
    SimShard shard =
        new SimShard(this, running, name, randomness.fork("run " + incarnations + " " + name));
    shards.add(shard);
    return shard;
  }

  /** Kills the process as kill -9 does: its writes survive, and its connections are reset. */
  public void kill() {
    end();
    network.reset(host);
    disk.processKill();
  }

  /**
   * Cuts the power: unsynced writes may be lost, and peers are not notified. The next process
   * powers the machine on again.
   */
  public void powerLoss() {
    end();
    powerLosses++;
    network.powerOff(host);
    disk.powerLoss(randomness.fork("power loss " + incarnations).nextLong());
  }

  int powerLosses() {
    return powerLosses;
  }

  /** Makes each sync take up to {@code maxMs}; 0 for no delay. */
  public void slowSyncs(int maxMs) {
    hasSlowSyncs = maxMs > 0;
    slowdowns++;
    SeededRandomness draws = randomness.fork("syncs at " + scheduler.nowNs());
    disk.faults()
        .syncCost(
            maxMs == 0 ? bytes -> {} : bytes -> scheduler.spend(NS_PER_MS * draws.nextInt(maxMs)));
  }

  /** Makes each read and write of the process take up to {@code maxUs}; 0 for no delay. */
  public void slowAccess(int maxUs) {
    SeededRandomness draws = randomness.fork("access at " + scheduler.nowNs());
    disk.faults()
        .accessCost(() -> {
          if (isInProcessCode && maxUs > 0) { // checkers take no time
            scheduler.spend(NS_PER_US * draws.nextInt(maxUs));
          }
        });
  }

  /** Denies the process access to these paths. Checkers can still use them. */
  public void denyAccess(Predicate<String> paths) {
    deniedPaths = paths;
    disk.faults().failWhere(path -> isInProcessCode && paths.test(path));
  }

  public boolean isDenied(String path) {
    return deniedPaths.test(path);
  }

  /** Starts running code of the process. */
  void enter(Activity started) {
    isInProcessCode = true;
    showsRot = true;
    activity = started;
  }

  /** Called when the process's code ends or pauses. */
  void leave() {
    isInProcessCode = false;
    showsRot = false;
    activity = null;
  }

  void onPortCall(PortCall call) {
    Activity caller = activity;
    if (caller == null) {
      return;
    }
    RuntimeException injected =
        trap == null ? null : trap.onCall(caller.shard, caller.inBackground, call);
    if (injected != null) {
      thrownInIncarnation = incarnations;
      throw injected;
    }
    if (call == PortCall.FILE && caller.beforeFileCall != null) {
      caller.beforeFileCall.run();
    }
  }

  /** Runs a port's implementation or a checker, with no trap on its calls and no latent rot. */
  public void unobserved(Runnable port) {
    Activity caller = activity;
    activity = null;
    showsRot = false;
    port.run();
    showsRot = isInProcessCode;
    activity = caller;
  }

  /**
   * Runs a transfer of file slices to another server with latent rot visible, so that the peer
   * receives the damaged bytes.
   */
  void transferToPeer(Runnable transfer) {
    boolean showedRot = showsRot;
    showsRot = true;
    transfer.run();
    showsRot = showedRot;
  }

  /**
   * Arms a trap in the current process. Until that process ends, exceptions from its events go to
   * {@code handler} instead of ending the run.
   */
  public void setTrap(ExceptionTrap newTrap, BiConsumer<SimShard, RuntimeException> handler) {
    trap = newTrap;
    failureHandler = handler;
  }

  public void removeTrap() {
    trap = null;
  }

  /**
   * Whether a trap has thrown in the latest process, or in the previous one, whose responses may
   * arrive late.
   */
  public boolean hasThrown() {
    return thrownInIncarnation > 0 && thrownInIncarnation >= incarnations - 1;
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

  /** Sets whether new background tasks pause, so that other events run in the middle of them. */
  public void pauseBackground(boolean pauses) {
    slowdowns++;
    pauseDraws = pauses ? randomness.fork("pauses at " + scheduler.nowNs()) : null;
  }

  /** The pauses for a background task that starts now; null if it runs atomically. */
  @Nullable BackgroundPauses drawPauses() {
    return pauseDraws == null ? null : new BackgroundPauses(scheduler, pauseDraws);
  }

  /** Sets the condition that reports whether the process holds a leader lease. */
  public void holdsLeaseWhile(BooleanSupplier condition) {
    lease = condition;
  }

  /** The node's current time and lease state, to attach to a frame that is being sent. */
  Departure departure() {
    return new Departure(scheduler.nowNs(), lease.getAsBoolean());
  }

  /** Called after the process has exited normally. The operating system closes its sockets. */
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

  /** Suspends the process until {@link #wake} is called, like SIGSTOP. Time keeps advancing. */
  public void freeze() {
    frozen = true;
    shards.forEach(SimShard::freeze);
  }

  /** Resumes the process with the events that have arrived meanwhile (SIGCONT). */
  public void wake() {
    frozen = false;
    shards.forEach(SimShard::wake);
  }

  /** Whether the process is between {@link #freeze} and {@link #wake}. */
  public boolean isFrozen() {
    return frozen;
  }

  /** Whether the disk is slow, limited or about to fail, or the tasks that use it are paused. */
  public boolean hasImpairedStorage() {
    return hasSlowSyncs || pauseDraws != null || disk.faults().isLimitedOrFailing();
  }

  /** Grows whenever such an impairment is set or lifted, so that a poller misses no brief one. */
  public int storageImpairments() {
    return slowdowns + disk.faults().injections();
  }

  /** Makes each task that calls an object store wait so many milliseconds first. */
  public void delayRemoteTasks(IntSupplier ms) {
    remoteDelayMs = ms;
  }

  int drawRemoteDelayMs() {
    return remoteDelayMs.getAsInt();
  }
}
