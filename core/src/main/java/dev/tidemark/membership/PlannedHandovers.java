package dev.tidemark.membership;

import dev.tidemark.env.Timers;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps replication running while the controller moves a partition away from a live leader.
 *
 * <p>The controller first makes the partition leaderless, and elects the next leader when the old
 * one acknowledges that metadata offset. In between, the old leader stops appending, but it and its
 * in-sync followers stay in the old epoch. The old leader withholds its acknowledgment until those
 * followers have caught up or a timeout expires. To the rest of the protocol this looks like
 * metadata that arrives late, so it needs no safety argument of its own. Owned by the data shard.
 */
public final class PlannedHandovers implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(PlannedHandovers.class);

  /**
   * A handover times out after a quarter of a session, because the controller fences a broker that
   * withholds the acknowledgment for a whole session.
   */
  private static final int TIMEOUTS_PER_SESSION = 4;

  private final int nodeId;
  private final MetadataView view;
  private final Timers timers;
  private final long timeoutMs;
  private final Runnable sendHeartbeat;
  private final HandoverFollowers quorumFollowers;

  /** Oldest first. */
  private final Map<PartitionLeader, Handover> draining = new LinkedHashMap<>();

  private long previousOffset = -1;

  private record Handover(long previousOffset, Timers.Timer timeout) {}

  /**
   * The instance must be added to {@code view} as a listener before the listener that applies
   * roles.
   */
  public PlannedHandovers(
      int nodeId, MetadataView view, Timers timers, long sessionTimeoutMs, Runnable sendHeartbeat) {
    this.nodeId = nodeId;
    this.view = view;
    this.timers = timers;
    this.timeoutMs = sessionTimeoutMs / TIMEOUTS_PER_SESSION;
    this.sendHeartbeat = sendHeartbeat;
    this.quorumFollowers =
        new HandoverFollowers(timers, timeoutMs, this::isUnfenced, sendHeartbeat);
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    previousOffset = delta.image().offset();
  }

  /** The highest metadata offset that a heartbeat may acknowledge. */
  public long maxAcknowledgedOffset() {
    return draining.isEmpty()
        ? Long.MAX_VALUE
        : draining.values().iterator().next().previousOffset();
  }

  /**
   * True if the replica keeps its role for now instead of applying {@code state}.
   *
   * @param applyRole applies the newest state, when a leader has finished draining
   */
  public boolean defers(HostedReplica replica, PartitionRegistration state, Runnable applyRole) {
    PartitionReplica role = replica.role();
    if (role == null
        || state.hasLeader()
        || state.leaderEpoch != role.leaderEpoch() + 1
        || replica.log().failure() != null) {
      return false;
    }
    if (role instanceof PartitionFollower follower) {
      boolean keepsFetching =
          Replicas.contains(state.isr, nodeId) && isUnfenced(follower.leaderId());
      if (keepsFetching && CommitConfig.of(view.image(), replica.log().id().topic()).isQuorum()) {
        quorumFollowers.add(follower, applyRole);
      }
      return keepsFetching;
    }
    List<Integer> successors = Arrays.stream(state.isr).filter(id -> id != nodeId).boxed().toList();
    if (successors.isEmpty() || !isUnfenced(nodeId)) {
      return false;
    }
    drain((PartitionLeader) role, successors, applyRole);
    return true;
  }

  private boolean isUnfenced(int brokerId) {
    BrokerRegistration broker = view.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced();
  }

  private void drain(PartitionLeader leader, List<Integer> successors, Runnable applyRole) {
    if (!draining.containsKey(leader)) {
      draining.put(
          leader,
          new Handover(
              previousOffset, timers.schedule(timeoutMs, () -> onTimeout(leader, applyRole))));
    }
    // Finish in a later event: the leader role must not end inside the Fetch request that completes
    // the drain.
    leader.drain().await(successors, () -> timers.schedule(0, () -> finish(leader, applyRole)));
  }

  private void onTimeout(PartitionLeader leader, Runnable applyRole) {
    LOG.warn(
        "[Partition {}] Handing over after {} ms although not all in-sync followers have confirmed offset {}",
        leader.log().id(),
        timeoutMs,
        leader.log().logEndOffset());
    finish(leader, applyRole);
  }

  private void finish(PartitionLeader leader, Runnable applyRole) {
    long withheldAt = maxAcknowledgedOffset();
    Handover handover = draining.remove(leader);
    if (handover == null) {
      return;
    }
    handover.timeout().cancel();
    if (!leader.isStopped()) {
      applyRole.run();
    }
    if (maxAcknowledgedOffset() != withheldAt) {
      sendHeartbeat.run();
    }
  }
}
