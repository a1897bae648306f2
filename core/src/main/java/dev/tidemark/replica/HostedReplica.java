package dev.tidemark.replica;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.losttail.ElectionLoss;
import dev.tidemark.replica.losttail.SeenLeader;
import dev.tidemark.replica.stats.TopicStats;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A replica on this broker: its log, and the role that the metadata assigns to it. This class owns
 * all role transitions. A role that ends notifies all its waiters before {@link #apply} returns.
 * Owned by one shard.
 *
 * <table>
 * <caption>Transitions, by the leader that newer metadata names</caption>
 * <tr><th>role</th><th>this broker</th><th>another broker</th><th>no leader</th></tr>
 * <tr><td>none</td><td>leader</td><td>follower</td><td>waiting follower</td></tr>
 * <tr><td>leader</td><td>leader, new epoch</td><td>follower</td><td>waiting follower</td></tr>
 * <tr><td>follower</td><td>leader</td><td>follower of that broker</td><td>waiting follower</td></tr>
 * </table>
 */
public final class HostedReplica {
  private static final Logger LOG = LoggerFactory.getLogger(HostedReplica.class);

  private final PartitionLog log;
  private final ReplicaMarks marks;
  private final ReplicaContext context;
  private final RoleListener listener;
  private @Nullable PartitionReplica role;
  private @Nullable PartitionLeader leader;
  private @Nullable TopicStats stats;
  private @Nullable LedEnd ledEnd;
  private long highWatermark;
  private long writtenHighWatermark = -1;

  /**
   * Creates a replica that has no role yet.
   *
   * @param checkpointedHighWatermark 0 if the checkpoint has none
   * @param listener notified of the leader that the replica follows
   */
  public HostedReplica(
      PartitionLog log,
      long checkpointedHighWatermark,
      ReplicaContext context,
      RoleListener listener) {
    this.log = log;
    this.marks = new ReplicaMarks(log);
    context.checkpoints().restore(log, marks);
    this.context = context;
    this.highWatermark = checkpointedHighWatermark;
    this.listener = listener;
  }

  public PartitionLog log() {
    return log;
  }

  public ReplicaMarks marks() {
    return marks;
  }

  /** The current role; null before the first metadata and after {@link #stop}. */
  public @Nullable PartitionReplica role() {
    return role;
  }

  /** The current role if it is the leader, otherwise null. */
  public @Nullable PartitionLeader leader() {
    return leader;
  }

  /**
   * The high watermark, exclusive. While the replica has no role, this is the value at which its
   * last role ended.
   */
  public long highWatermark() {
    return role == null ? highWatermark : role.highWatermark();
  }

  /** The high watermark with which the current role started. */
  public long inheritedHighWatermark() {
    return highWatermark;
  }

  /** Null unless the replica leads, or did so until its {@link #stop}. */
  public @Nullable LedEnd ledEnd() {
    return leader == null ? ledEnd : leader.ledEnd();
  }

  /** Whether the high watermark has changed since the previous call. */
  public boolean takeHighWatermarkMoved() {
    long before = writtenHighWatermark;
    writtenHighWatermark = highWatermark();
    return before != writtenHighWatermark;
  }

  /**
   * Sets the stats that count this replica's reads and writes, in the current role and later ones.
   */
  public void setStats(TopicStats topicStats) {
    stats = topicStats;
    if (role != null) {
      role.setStats(topicStats);
    }
  }

  /**
   * Applies committed metadata, unless it is older than the role's state.
   *
   * @param minInSyncReplicas the topic's {@code min.insync.replicas}
   * @return the resulting role
   */
  public PartitionReplica apply(CommittedPartition committed, int minInSyncReplicas) {
    PartitionReplica after = transition(committed, minInSyncReplicas);
    if (after instanceof PartitionFollower follower) {
      Promotion.follow(follower, false);
      listener.onFollowing(follower);
      return after;
    }
    listener.onLeading(this);
    if (leader != null && after.link().isMirror()) {
      listener.onMirroring(this);
    }
    return requireNonNull(role);
  }

  /**
   * Ends the leader role of a replica that must truncate, which only a follower can. The replica
   * follows nobody until the metadata has a new leader epoch.
   */
  public PartitionFollower resignForTruncation() {
    PartitionLeader resigned = requireNonNull(leader);
    endRole();
    PartitionFollower follower =
        new PartitionFollower(marks, -1, resigned.leaderEpoch(), highWatermark, context);
    follower.setLink(resigned.link());
    startRole(follower);
    return follower;
  }

  private PartitionReplica transition(CommittedPartition committed, int minInSyncReplicas) {
    PartitionReplica current = role;
    if (current != null && committed.leaderEpoch() < current.leaderEpoch()) {
      return current;
    }
    boolean leads = committed.leaderId() == context.brokerId();
    if (leads && current instanceof PartitionLeader same && !same.isDraining()) {

      same.onCommitted(committed, minInSyncReplicas);
      return same;
    }
    if (!leads && current instanceof PartitionFollower follower) {
      boolean _ = follower.defersUntilTruncated(null);
      follower.setLink(committed.link());
      follower.onLeader(committed.leaderId(), committed.leaderEpoch());
      return follower;
    }
    if (leads && current != null && committed.leaderEpoch() == current.leaderEpoch()) {
      // Unless this mirror has resigned, another broker led in this epoch. Two leaders of one epoch
      // could write different records at one offset.
      LOG.atLevel(current.link().isMirror() ? Level.DEBUG : Level.ERROR)
          .log(
              "[Partition {}] Cannot become leader without a new leader epoch: {}",
              log.id(),
              committed);
      return current;
    }
    if (current instanceof PartitionFollower follower
        && follower.defersUntilTruncated(() -> apply(committed, minInSyncReplicas))) {
      return follower; // the metadata is applied once the truncation ends
    }
    return leads
        ? transitionToLeader(committed, minInSyncReplicas)
        : transitionToFollower(committed);
  }

  private PartitionReplica transitionToLeader(CommittedPartition committed, int minInSyncReplicas) {
    SeenLeader before =
        role instanceof PartitionFollower follower ? follower.previousLeader() : null;
    endRole();
    PartitionLeader next =
        new PartitionLeader(marks, committed, highWatermark, minInSyncReplicas, before, context);
    leader = next;
    startRole(next);
    // Logs single-replica partitions at DEBUG, since a startup may make this broker the leader of
    // thousands of them.
    LOG.atLevel(committed.replicas().size() > 1 ? Level.INFO : Level.DEBUG)
        .log(
            "[Partition {}] Became leader in leader epoch {} at offset {} with high watermark {}, ISR {}, replicas {}",
            log.id(),
            committed.leaderEpoch(),
            next.epochStartOffset(),
            next.highWatermark(),
            committed.isr(),
            committed.replicas());
    ElectionLoss loss = next.electionLoss();
    if (loss != null) {
      listener.onElected(log.id(), loss);
    }
    if (loss != null && loss.offsets() > 0) {
      LOG.warn("[Partition {}] The election lost {}", log.id(), loss);
    }
    return next;
  }

  private void startRole(PartitionReplica next) {
    role = next;
    if (stats != null) {
      next.setStats(stats);
    }
  }

  private PartitionReplica transitionToFollower(CommittedPartition committed) {
    endRole();
    PartitionFollower follower =
        new PartitionFollower(
            marks, committed.leaderId(), committed.leaderEpoch(), highWatermark, context);
    follower.setLink(committed.link());
    startRole(follower);
    LOG.info(
        "[Partition {}] {} in leader epoch {} at offset {} with high watermark {}",
        log.id(),
        committed.leaderId() < 0
            ? "Waiting for a leader"
            : "Following broker " + committed.leaderId(),
        committed.leaderEpoch(),
        log.logEndOffset(),
        follower.highWatermark());
    return follower;
  }

  private void endRole() {
    PartitionReplica ended = role;
    if (ended != null) {
      role = null;
      leader = null;
      highWatermark = ended.highWatermark();
      if (ended instanceof PartitionFollower follower) {
        listener.onFollowingEnded(follower);
      }
      ended.stop();
    }
  }

  /** Ends the role, as on shutdown or when the partition is deleted. The log stays open. */
  public void stop() {
    ledEnd = ledEnd();
    try {
      endRole();
    } finally {
      log.rolls().finishRoll();
    }
  }
}
