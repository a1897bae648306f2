package dev.tidemark.sim.fault;

import static java.util.Objects.requireNonNull;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.SimShard;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Injects the faults of one lane, one at a time. */
final class FaultLane {
  /** Each lane draws one of these as its longest pause between two faults. */
  private static final List<Integer> MAX_PAUSES_MS = List.of(500, 1_500, 1_500, 6_000);

  /** How long a fault waits for all replicas to be in sync, if it requires that. */
  private static final int MAX_WAIT_MS = 3_000;

  private static final int PERCENT = 100;
  private static final int PERCENT_FROZEN = 20;
  private static final int PERCENT_CRASH_WITH_DISK_FAULT = 40;
  private static final int PERCENT_WITHOUT_POWER = 60;
  private static final int PERCENT_IN_TRANSACTION = 85;
  private static final int MAX_JUMP_MS = 600_000;
  private static final int FAR_JUMP_MS = 8 * 86_400_000;

  /** Further behind than {@code tidemark.clock.skew.max.ms} allows. */
  private static final int SLOW_MS = -630_000;

  private final FaultMix mix;
  private final FaultContext context;
  private final Map<FaultKind, FaultShape> shapes;

  /** The kinds to draw from. The number of times that a kind is listed equals its rate. */
  private final List<FaultKind> kinds = new ArrayList<>();

  private final int maxPauseMs;
  private final MetadataFaults metadata;
  private final ReplicaDamage damage;
  private final AdminOperations administration;
  private final TopicRecreation recreation;
  private final CommittedState committed;
  private final ProcessFaults processes;
  private final LinkFaults links;

  private final ContainedExceptions contained;
  private final int firstNumber;
  private int count;
  private boolean stopped;
  private boolean inProgress;
  private boolean withoutDisk;
  private boolean hasTransactions;

  FaultLane(
      FaultMix mix,
      FaultContext context,
      FaultKind.Lane lane,
      Map<FaultKind, FaultShape> shapes,
      CommittedState committed) {
    this.mix = mix;
    this.context = context;
    this.shapes = shapes;
    shapes.forEach((kind, shape) -> kinds.addAll(Collections.nCopies(shape.rate(), kind)));
    int drawnPauseMs = context.pick(MAX_PAUSES_MS);
    this.maxPauseMs = mix.emphasis().includes(lane) ? MAX_PAUSES_MS.get(0) : drawnPauseMs;
    this.contained = new ContainedExceptions(context);
    this.metadata = new MetadataFaults(context, committed, this::pause);
    this.damage = new ReplicaDamage(context, committed, this::pause);
    this.administration = new AdminOperations(context);
    this.recreation = new TopicRecreation(context);
    this.committed = committed;
    this.firstNumber = lane.firstNumber;
    this.processes = new ProcessFaults(context, this::pause);
    this.links = new LinkFaults(context, this::pause);
  }

  void start() {
    hasTransactions = committed.leader(TransactionHistory.TOPIC, 0) >= 0;
    FaultShape ambush = shapes.get(FaultKind.AMBUSH);
    boolean isEven = mix.emphasis() == Emphasis.NONE;
    if (isEven && hasTransactions && ambush != null && ambush.rate() > 0) {
      // Favor ambushes, because a transaction's steps are so short that a fault at a random time
      // rarely hits one.
      kinds.addAll(Collections.nCopies(kinds.size(), FaultKind.AMBUSH));
    }
    if (isEven && allowsOutage()) {
      // Favor this fault, because few runs sync and it is the one that syncing protects against.
      kinds.addAll(Collections.nCopies(kinds.size() / 5, FaultKind.POWER_LOSS_ALL));
    }
    if (kinds.contains(FaultKind.HANDOVER_CHURN)) {
      context.watchController();
    }
    if (kinds.contains(FaultKind.LATE_FRAMES)) {
      links.recordFirstFetches();
    }
    if (kinds.contains(FaultKind.REPEATED_REQUESTS)) {
      metadata.recordRequests();
    }
    if (context.cluster.all().stream().allMatch(node -> node.dataShards().size() == 1)) {
      kinds.removeIf(kind -> kind == FaultKind.STALL_SHARD);
    }
    if (context.cluster.all().stream().allMatch(node -> node.logDirectories().size() == 1)) {
      kinds.removeIf(kind -> kind == FaultKind.MOVE_LOG_DIR);
    }
    if (context.cluster.otherNodes().isEmpty()) {
      kinds.removeIf(kind -> kind == FaultKind.CUT_CLUSTERS);
    }
    if (!kinds.isEmpty()) {
      pause();
    }
  }

  void stop() {
    stopped = true;
  }

  /** Whether no fault is in progress. */
  boolean isIdle() {
    return !inProgress;
  }

  /** Whether exceptions are still to be thrown again, after {@link #stop}. */
  boolean repeatsExceptions() {
    return !contained.isOver();
  }

  /** Whether a node has lost its disk and has not caught up yet. */
  boolean isWithoutDisk() {
    return withoutDisk;
  }

  List<Integer> numbers() {
    return IntStream.range(firstNumber, firstNumber + count).boxed().toList();
  }

  private void pause() {
    inProgress = false;
    withoutDisk = false;
    context.after(context.randomness.nextInt(maxPauseMs), "next fault", this::inject);
  }

  private void inject() {
    if (stopped) {
      contained.throwAgain();
      return;
    }
    inProgress = true;
    FaultKind kind = kinds.get(context.randomness.nextInt(kinds.size()));
    List<ClusterNode> nodes = context.shuffled();
    int durationMs =
        1 + context.randomness.nextInt(requireNonNull(shapes.get(kind)).maxDurationMs());
    if (kind.isAimedAtLeaders()) {
      Collections.swap(nodes, 0, nodes.indexOf(context.anyLeader(committed, nodes.get(0))));
    }
    int number = firstNumber + count++;
    if (mix.isSkipped(number)) {
      context.after(durationMs, "left out", this::pause); // keeps the times of later faults
    } else {
      context.when(
          () -> mix.isSurvivable(kind),
          MAX_WAIT_MS,
          () -> {
            if (mix.isSurvivable(kind)) {
              mix.recordFault(number, kind, nodes);
              inject(kind, nodes, durationMs);
            } else {
              pause();
            }
          });
    }
  }

  private void inject(FaultKind kind, List<ClusterNode> nodes, int durationMs) {
    ClusterNode one = nodes.get(0);
    ClusterNode other = nodes.get(1);
    switch (kind) {
      case KILL -> processes.kill(List.of(one), durationMs);
      case KILL_TWO -> processes.kill(List.of(one, other), durationMs);
      case KILL_IN_TURNS ->
          new LeaderKills(context, committed, allowsOutage(), mix.details(), this::pause)
              .inject(durationMs);
      case HANDOVER_CHURN ->
          new HandoverChurn(context, committed, mix.details(), this::pause).inject();
      case AMBUSH -> ambush(durationMs);
      case KILL_AT_START -> processes.killAtStart(one, durationMs);
      case THROW -> throwException(one, durationMs);
      case STOP -> processes.stop(one, durationMs);
      case POWER_LOSS -> processes.powerLoss(List.of(one), durationMs);
      case POWER_LOSS_ALL -> processes.powerLoss(nodes, durationMs);
      case EMPTY_DISK -> losingDisk().replace(one);
      case RESTORED_DISK -> losingDisk().restore(one, durationMs);
      case OUTAGE_AND_DISK_LOSS -> losingDisk().outage(one, mix.syncs(), durationMs);
      case REMOUNT -> damage.remount(one);
      case DAMAGED_FILE -> damageFile(FileDamage.Scope.ANY, nodes, durationMs);
      case DAMAGED_METADATA -> damageMetadata(nodes, durationMs);
      case BIT_ROT -> damageFile(FileDamage.Scope.BIT_ROT, nodes, durationMs);
      case SHORTENED_REPLICA -> damageFile(FileDamage.Scope.SHORTENED_REPLICA, nodes, durationMs);
      case LOST_SEGMENT -> damageFile(FileDamage.Scope.LOST_SEGMENT, nodes, durationMs);
      case NEVER_RETURNS -> throw new IllegalArgumentException(kind + " is not drawn in a lane");
      case LOST_REPLICA -> damage.remove(one, durationMs);
      case FREEZE -> processes.freeze(one, durationMs);
      case FREEZE_AND_KILL -> processes.freezeAndKill(one, other, durationMs);
      case SLOW_DISK -> diskFault(nodes, durationMs).slow(one, durationMs);
      case SLOW_VOTERS -> diskFault(activeFirst(nodes), durationMs).slowVoters(durationMs);
      case DISK_ERRORS -> diskFault(nodes, durationMs).errors(one, durationMs);
      case FULL_DISK -> diskFault(nodes, durationMs).full(one, durationMs);
      case CLOCK_JUMP -> jumpClock(one);
      case CUT_TWO -> links.cutTwo(one, other, durationMs);
      case CUT_ONE_WAY -> links.cutOneWay(one, other, durationMs);
      case ISOLATE, ISOLATE_LEADER -> links.isolate(one, durationMs);
      case CUT_CLUSTERS -> links.cutClusters(one, durationMs);
      case CLOG -> links.clog(durationMs);
      case RESET_CONNECTIONS -> links.reset(one, other);
      case HALF_OPEN -> links.halfOpen(one, other);
      case SLOW_LINK -> links.slow(one, other, durationMs);
      case LATE_FRAMES -> links.late(one, other);
      case STALL_SHARD -> stallShard(one.dataShards(), durationMs);
      case PAUSE_BACKGROUND -> pauseBackground(nodes, durationMs);
      case STALE_METADATA -> metadata.stall(List.of(one), durationMs);
      case NO_QUORUM ->
          metadata.stall(nodes.stream().filter(ClusterNode::isVoter).toList(), durationMs);
      case LATE_METADATA -> metadata.delay(one, durationMs);
      case REPEATED_METADATA -> metadata.repeatStates(one, durationMs);
      case REPEATED_REQUESTS -> metadata.repeatRequests(durationMs);
      case ELECT -> sendRequest(administration::elect);
      case REASSIGN -> sendRequest(() -> administration.reassign(hasTransactions));
      case CANCEL_REASSIGNMENT ->
          administration.reassignAndCancel(
              administration.drawTopic(hasTransactions), durationMs, this::pause);
      case MOVE_LOG_DIR -> sendRequest(() -> administration.moveLogDir(nodes));
      case MIN_ISR ->
          sendRequest(() -> administration.alterMinIsr(administration.drawTopic(hasTransactions)));
      case COMMIT_RULE ->
          sendRequest(
              () -> administration.switchCommitRule(administration.drawTopic(hasTransactions)));
      case RECREATE_TOPIC -> recreation.run(durationMs, this::pause);
      case CHANGE_VOTERS -> VoterChange.inject(context, nodes, durationMs, this::pause);
      case TOPICS -> sendRequest(administration::changeTopics);
      case ADMIN_BURST -> sendRequest(administration::burst);
    }
  }

  private static List<ClusterNode> activeFirst(List<ClusterNode> nodes) {
    return nodes.stream().sorted(Comparator.comparing(node -> !node.leadsQuorum())).toList();
  }

  /**
   * Prepares a disk fault of the first node. Sometimes that node or another one also crashes, and
   * restarts while the disk is still faulty.
   */
  private TransientDiskFaults diskFault(List<ClusterNode> nodes, int durationMs) {
    if (durationMs > 1
        && kinds.contains(FaultKind.KILL)
        && context.randomness.chance(PERCENT_CRASH_WITH_DISK_FAULT)) {
      ClusterNode victim = nodes.get(context.randomness.nextInt(2));
      boolean losesPower =
          mix.syncs() && kinds.contains(FaultKind.POWER_LOSS) && context.randomness.chance(50);
      int atMs = context.randomness.nextInt(durationMs - 1);
      int downMs = context.randomness.nextInt(durationMs - 1 - atMs);
      mix.details()
          .accept(
              "%s of %s after %d ms"
                  .formatted(
                      (losesPower ? FaultKind.POWER_LOSS : FaultKind.KILL).word(),
                      victim.host(),
                      atMs));
      ProcessFaults crash = new ProcessFaults(context, () -> {});
      context.after(
          atMs,
          "crash",
          () -> {
            if (losesPower) {
              crash.powerLoss(List.of(victim), downMs);
            } else {
              crash.kill(List.of(victim), downMs);
            }
          });
    }
    return new TransientDiskFaults(context, this::pause);
  }

  private boolean allowsOutage() {
    return mix.isSurvivable(FaultKind.POWER_LOSS_ALL) && kinds.contains(FaultKind.POWER_LOSS_ALL);
  }

  private void throwException(ClusterNode node, int durationMs) {
    Consumer<String> addDetail = mix.details();
    ExceptionTrap trap = EventExceptions.drawTrap(context, node, hasTransactions);
    new EventExceptions(context, node, trap, addDetail, this::pause)
        .inject(durationMs, () -> contained.add(node, trap, addDetail));
  }

  private void damageFile(FileDamage.Scope scope, List<ClusterNode> nodes, int durationMs) {
    List<ClusterNode> brokers = nodes.stream().filter(ClusterNode::isBroker).toList();
    new FileDamage(context, committed, brokers.get(0), scope, mix.details(), this::pause)
        .inject(brokers.get(1), durationMs);
  }

  private void damageMetadata(List<ClusterNode> nodes, int durationMs) {
    withoutDisk = true;
    MetadataDamage.inject(context, committed, nodes, durationMs, mix.details(), this::pause);
  }

  private void stallShard(List<SimShard> shards, int durationMs) {
    SimShard shard = shards.get(context.randomness.nextInt(shards.size()));
    shard.stall(true);
    context.after(
        durationMs,
        "the shard goes on",
        () -> {
          shard.stall(false);
          pause();
        });
  }

  private void pauseBackground(List<ClusterNode> nodes, int durationMs) {
    nodes.forEach(node -> node.machine().pauseBackground(true));
    context.after(
        durationMs,
        "background tasks stop pausing",
        () -> {
          nodes.forEach(node -> node.machine().pauseBackground(false));
          pause();
        });
  }

  private DiskLosses losingDisk() {
    withoutDisk = true;
    return new DiskLosses(context, committed, this::pause);
  }

  private void ambush(int durationMs) {
    int downMs = context.randomness.chance(50) ? 1 : durationMs;
    int drawn = context.randomness.nextInt(PERCENT);
    new Ambush(context, hasTransactions && context.randomness.chance(PERCENT_IN_TRANSACTION))
        .arm(
            node -> {
              if (drawn < PERCENT_FROZEN) {
                processes.freeze(node, durationMs);
              } else if (drawn < PERCENT_WITHOUT_POWER && mix.isSurvivable(FaultKind.POWER_LOSS)) {
                processes.powerLoss(List.of(node), downMs);
              } else {
                processes.kill(List.of(node), downMs);
              }
            },
            this::pause);
  }

  private void sendRequest(Runnable request) {
    request.run();
    pause();
  }

  private void jumpClock(ClusterNode node) {
    int jumpMs = context.randomness.nextInt(2 * MAX_JUMP_MS) - MAX_JUMP_MS;
    // A single clock can be outvoted, so one at a time may be ahead by more than any retention.
    boolean isFar =
        jumpMs % 2 == 0
            && context.cluster.all().size() > 2
            && context.cluster.all().stream().noneMatch(one -> one.machine().clock().isFarAhead());
    node.machine()
        .clock()
        .setWallOffsetMs(isFar ? FAR_JUMP_MS : jumpMs % 4 == -1 ? SLOW_MS : jumpMs);
    pause();
  }
}
