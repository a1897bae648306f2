package dev.tidemark.replica;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.FollowerContacts;
import dev.tidemark.replica.isr.IsrProposals;
import dev.tidemark.replica.isr.LagRule;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A broker with one replica: its disk, its view of the metadata and its role. */
final class ReplicaNode implements BrokerRegistry, Checkpoints {
  private static final long LOST_TAIL_MAX_BYTES = 1 << 20;

  final int id;
  final VirtualDisk disk;
  final HeldBackground background = new HeldBackground();
  private final VirtualClock clock;
  private final VirtualTimers timers;
  private final IsrProposals proposals;
  private final LagRule lag;
  private final FollowerContacts contacts = new FollowerContacts();
  LogConfig settings;
  int minInSync;

  ControllerStub.Metadata view;
  long ownEpoch;
  PartitionLog log;
  HostedReplica replica;
  @Nullable PartitionReplica role;
  long checkpointedHighWatermark;
  long checkpointedLogStart;
  private long recoveryPoint;

  /** Runs the completion of a lowered checkpoint, which a test may delay. */
  Consumer<Runnable> whenLowered = Runnable::run;

  /** Counts restarts. A fetch from an earlier incarnation never gets its response. */
  int incarnation;

  ReplicaNode(
      int id,
      VirtualClock clock,
      VirtualTimers timers,
      IsrProposals proposals,
      LagRule lag,
      LogConfig settings) {
    this.id = id;
    this.disk = new VirtualDisk(id);
    disk.useClock(clock::wallMs);
    this.clock = clock;
    this.timers = timers;
    this.proposals = proposals;
    this.lag = lag;
    this.settings = settings;
  }

  ReplicaContext context() {
    return new ReplicaContext(
        id, background, timers, clock, proposals, this, this, lag, contacts, LOST_TAIL_MAX_BYTES);
  }

  boolean isUp() {
    return role != null;
  }

  PartitionLeader leader() {
    return (PartitionLeader) role;
  }

  PartitionFollower follower() {
    return (PartitionFollower) role;
  }

  void open() throws IOException {
    Directory folder = disk.root().directory(ReplicaCluster.ID.dirName());
    log =
        PartitionLog.open(
            ReplicaCluster.ID,
            folder,
            settings,
            new LogOpenOptions(false, recoveryPoint, checkpointedLogStart),
            clock);
    replica = new HostedReplica(log, checkpointedHighWatermark, context(), RoleListener.NONE);
  }

  /** Applies committed metadata and assumes the role that it assigns. */
  void apply(ControllerStub.Metadata metadata) {
    view = metadata;
    role = replica.apply(metadata.partition(), minInSync);
  }

  /** Drops the in-memory state, as when the process dies. */
  void down() {
    role = null;
    incarnation++;
    replica.stop();
    while (background.size() > 0) {
      background.dropNext();
    }
  }

  /** Runs all background work, in order. */
  void work() {
    while (background.size() > 0) {
      background.runNext();
    }
  }

  /** Finishes any pending truncation, including saving its tail, and returns the next step. */
  FollowerStep afterTruncation(FollowerStep step) {
    if (step != FollowerStep.AWAIT_TRUNCATION) {
      return step;
    }
    while (follower().step() == FollowerStep.AWAIT_TRUNCATION && background.size() > 0) {
      background.runNext();
    }
    return follower().step();
  }

  /** The tails that truncations have removed from the log. */
  List<LostTail> lostTails() throws IOException {
    return new LostTails(ReplicaCluster.ID, log.dir(), LOST_TAIL_MAX_BYTES).all();
  }

  void checkpointRecoveryPoint() {
    recoveryPoint = log.syncs().recoveryPoint();
  }

  @Override
  public void lower(
      PartitionLog shorter, long startOffset, long endOffset, Consumer<@Nullable Throwable> done) {
    recoveryPoint = Math.min(recoveryPoint, endOffset);
    checkpointedLogStart = Math.min(checkpointedLogStart, startOffset);
    checkpointedHighWatermark = Math.min(checkpointedHighWatermark, endOffset);
    whenLowered.accept(() -> done.accept(null));
  }

  @Override
  public boolean isEligible(int brokerId, long brokerEpoch) {
    ControllerStub.BrokerState state = view.brokers().get(brokerId);
    return state != null && !state.fenced() && state.epoch() == brokerEpoch;
  }

  @Override
  public boolean isAlive(int brokerId) {
    ControllerStub.BrokerState state = view.brokers().get(brokerId);
    return state != null && !state.fenced();
  }

  @Override
  public long ownEpoch() {
    return ownEpoch;
  }
}
