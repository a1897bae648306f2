package dev.tidemark.replication;

import dev.tidemark.config.ReplicationConfig;
import dev.tidemark.env.Background;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.freshness.LeaderChannel;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.ControllerChannel;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RegisteredShards;
import dev.tidemark.protocol.field.ShardRouteField;
import dev.tidemark.replica.Checkpoints;
import dev.tidemark.replica.CutHold;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.replica.ReplicaRepairs;
import dev.tidemark.replica.RoleListener;
import dev.tidemark.replica.WriteBack;
import dev.tidemark.replica.fetch.FollowerThrottle;
import dev.tidemark.replica.fetch.LedPartitions;
import dev.tidemark.replica.fetch.ReplicaFetchSession;
import dev.tidemark.replica.fetch.ReplicaFetcher;
import dev.tidemark.replica.fetch.StepBudget;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.FollowerContacts;
import dev.tidemark.replica.isr.IsrProposals;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/** Replication between the brokers of a cluster. Owned by the data shard. */
public final class Replication {
  private final int nodeId;
  private final Shard shard;
  private final Share share;
  private final MetadataView view;
  private final Dialer dialer;
  private final ReplicationConfig config;
  private final BrokerRegistry brokers;
  private final IsrProposals proposals;
  private final ReplicaRepairs repairs;
  private final FollowerContacts contacts = new FollowerContacts();
  private final CutHold cutHold = new CutHold();
  private final StepBudget steps;
  private final ReplicaContext shared;
  private final ReplicaRounds rounds;
  private final ReplicaFetchers fetchers;
  private final OpenLosses losses;
  private final List<RemoteLeaderEndpoint> readPointChannels = new ArrayList<>();
  private final ReplicationThrottles throttles;

  /**
   * Creates one data shard's replication.
   *
   * @param dialer the data shard's dialer
   * @param ownEpoch this broker's broker epoch
   */
  public Replication(
      int nodeId,
      Shard shard,
      Share share,
      MetadataView view,
      Dialer dialer,
      ControllerChannel channel,
      LongSupplier ownEpoch,
      ReplicationConfig config,
      SharedThrottles sharedThrottles,
      ReplicaRepairs repairs) {
    this.repairs = repairs;
    this.rounds = new ReplicaRounds(shard.clock(), shard.timers());
    this.nodeId = nodeId;
    this.shard = shard;
    this.share = share;
    this.view = view;
    this.dialer = dialer;
    this.config = config;
    this.steps = new StepBudget(config.fetchBufferBytes() / share.placement().count());
    this.throttles = new ReplicationThrottles(nodeId, sharedThrottles);
    throttles.apply(view.image());
    view.addListener(throttles);
    this.brokers = new ImageBrokers(view, ownEpoch);
    this.proposals = new AlterPartitionSender(nodeId, brokers, channel, shard.timers());
    this.shared = context(shard.background(), Checkpoints.NONE);
    this.losses = new OpenLosses(nodeId, shard, view, config.checkpointIntervalMs());
    view.addListener(losses);
    this.fetchers =
        new ReplicaFetchers(
            shard.timers(),
            id -> RegisteredShards.of(view.image().cluster().broker(id)),
            this::newFetcher,
            losses::onElected);
    view.addListener((delta, image) -> {
      if (delta.clusterDelta() != null) {
        fetchers.onBrokersChanged();
        reconnectAfterUnfencing(delta.clusterDelta().changedBrokers().keySet());
      }
    });
  }

  /**
   * Takes any change of an unfenced broker for its return, since a broker that was cut off may
   * learn of its fencing and unfencing together.
   */
  private void reconnectAfterUnfencing(Set<Integer> changed) {
    IntPredicate hasReturned = id -> changed.contains(id) && brokers.isAlive(id);
    fetchers.reconnectStalled(hasReturned.test(nodeId) ? brokers::isAlive : hasReturned);
  }

  /**
   * Creates the context for the replicas in one log directory.
   *
   * @param dirWork the log directory's background queues
   * @param checkpoints the log directory's checkpoint
   */
  public ReplicaContext context(Background dirWork, Checkpoints checkpoints) {
    return new ReplicaContext(
        nodeId,
        dirWork,
        shard.timers(),
        shard.replicaClock(),
        proposals,
        brokers,
        checkpoints,
        config.lag(),
        contacts,
        config.lostTailMaxBytes(),
        repairs,
        new WriteBack(config.writeBackBytes(), shard.clock()),
        cutHold);
  }

  public CutHold cutHold() {
    return cutHold;
  }

  private ReplicaFetcher newFetcher(ReplicaFetchers.Source source) {
    RemoteLeaderEndpoint leader = endpoint(source.brokerId(), source.share());
    FollowerThrottle throttle =
        new FollowerThrottle(
            throttles.followerThrottle(), this::isInSync, throttles.moveQuota(), this::isAdding);
    return new ReplicaFetcher(
        source.brokerId(), config.fetching(), leader, throttle, steps, shared);
  }

  /** A new connection for read points, which is opened with its first request. */
  public LeaderChannel newReadPointChannel(int leaderId) {
    RemoteLeaderEndpoint channel = endpoint(leaderId, Share.ALL); // the leader routes each query
    readPointChannels.add(channel);
    return channel;
  }

  private RemoteLeaderEndpoint endpoint(int leaderId, Share leaderShare) {
    ShardRouteField route = new ShardRouteField(share, leaderShare);
    return new RemoteLeaderEndpoint(nodeId, leaderId, route, view, dialer, shard.timers(), config);
  }

  private boolean isInSync(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state != null && Replicas.contains(state.isr, nodeId);
  }

  private boolean isAdding(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state != null && Replicas.contains(state.addingReplicas, nodeId);
  }

  /** The listener that assigns followers to fetchers. */
  public RoleListener followers() {
    return fetchers;
  }

  /** See {@link RoleListener#onLeading}. */
  public void setLeaderCheck(Consumer<HostedReplica> onLeading) {
    fetchers.setLeaderCheck(onLeading);
  }

  /** Sets who fetches for the leaders of mirrors; see {@link RoleListener#onMirroring}. */
  public void setMirrors(Consumer<HostedReplica> onMirroring) {
    fetchers.setMirrors(onMirroring);
  }

  /** The unconfirmed losses of the elections that this broker won. */
  public OpenLosses losses() {
    return losses;
  }

  /** False for a standalone node, which has no followers and follows no other broker. */
  public boolean isClustered() {
    return !config.standalone();
  }

  /** Creates the fetch session for one connection of a follower broker. */
  public ReplicaFetchSession newSession(LedPartitions partitions) {
    return new ReplicaFetchSession(
        partitions, config.serving(), throttles.leaderThrottle(), shared, rounds);
  }

  public ReplicaRounds rounds() {
    return rounds;
  }

  /** The interval at which leaders check for lagging followers, at least 1. */
  public long lagCheckIntervalMs() {
    return Math.max(1, config.lag().timeMaxMs() / 2);
  }

  /** The interval at which high watermarks and recovery points are checkpointed. */
  public long checkpointIntervalMs() {
    return config.checkpointIntervalMs();
  }

  /** Stops all fetching. */
  public void stop() {
    fetchers.stop();
    readPointChannels.forEach(RemoteLeaderEndpoint::drop);
    losses.stop();
  }

  /**
   * Followers may fetch only on the inter-broker listener: either this broker's or the one that the
   * follower registered. The two differ during a rolling restart that changes it.
   */
  public boolean servesFollowersOn(int followerId, String listenerName) {
    if (!isClustered() || config.listener().equals(listenerName)) {
      return isClustered();
    }
    BrokerRegistration follower = view.image().cluster().broker(followerId);
    return follower != null && InterBrokerListener.isOf(follower, listenerName);
  }
}
