package dev.tidemark.freshness;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ReadConfigs;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.kafka.image.MetadataImage;

/**
 * The read gates of one shard's replicas. A replica's gate is created by the first read that needs
 * it.
 */
public final class ReadGates {
  /** How long a Fetch or ListOffsets request waits for a confirmation round. */
  public static final long ROUND_TIMEOUT_MS = 1_000;

  /**
   * The broker's configs for reads.
   *
   * @param followerWaitMs {@code tidemark.read.wait.ms}
   * @param replicaFetchWaitMs {@code replica.fetch.wait.max.ms}
   */
  public record Config(int nodeId, long followerWaitMs, long replicaFetchWaitMs) {}

  /**
   * Identifies a connection for read points. Points that need a confirmation round use a separate
   * connection, so that they do not delay points that rely on the lease.
   */
  private record Route(int leaderId, boolean round) {}

  final Shard shard;
  final MetadataView view;
  final LeadershipProof leadership;
  final LeaderProofs proofs;
  private final Config config;
  private final ReadConfigs topics;
  private final IntFunction<LeaderChannel> newChannel;
  private final Map<PartitionReplica, ReadGate> gates = new HashMap<>();
  private final Map<Route, ReadPointFetcher> fetchers = new HashMap<>();
  private long sequence;
  SourcePoints sources = (mirror, round, done) -> {};

  public ReadGates(
      Config config,
      Shard shard,
      MetadataView view,
      LeadershipProof leadership,
      LeaderProofs proofs,
      IntFunction<LeaderChannel> newChannel) {
    this.config = config;
    this.shard = shard;
    this.view = view;
    this.leadership = leadership;
    this.proofs = proofs;
    this.newChannel = newChannel;
    this.topics = new ReadConfigs(view);
  }

  /** Until this is called, no read on a mirror is fresh. */
  public void setSources(SourcePoints points) {
    sources = points;
  }

  public Config config() {
    return config;
  }

  public ReadConfigs topics() {
    return topics;
  }

  public MetadataImage image() {
    return view.image();
  }

  /** The gate for the replica's current epoch. */
  public ReadGate of(PartitionReplica replica) {
    ReadGate gate = gates.get(replica);
    if (gate == null || !gate.isCurrent()) {
      if (gate != null) {
        replica.removeListener(gate);
      }
      gate = newGate(replica);
      gates.put(replica, gate);
      replica.addListener(gate);
    }
    return gate;
  }

  private ReadGate newGate(PartitionReplica replica) {
    if (replica instanceof PartitionLeader leader) {
      return leader.link().isMirror() ? new MirrorGate(this, leader) : new LeaderGate(this, leader);
    }
    return new FollowerGate(this, (PartitionFollower) replica);
  }

  /** Requests a read point from a mirror's source, so that its {@link #lagMs} stays current. */
  public void measureLag(PartitionLeader mirror) {
    ReadGate gate = of(mirror);
    gate.request(gate.needsRound(false));
  }

  /**
   * An upper bound of how long ago the mirror last had everything that its source had committed; -1
   * until it has reached a read point in its leader epoch.
   */
  public long lagMs(PartitionLeader mirror) {
    return of(mirror).stalenessMs(now(), false);
  }

  /** Runs {@code attempt} now, and again until it completes. */
  public ReadWait await(
      long timeoutMs, ReadWait.Attempt attempt, Consumer<RuntimeException> onFailure) {
    ReadWait wait = new ReadWait(this, timeoutMs, attempt, onFailure);
    wait.poll();
    return wait;
  }

  /**
   * Makes a follower request its leader's high watermark now, instead of waiting for a Fetch
   * response that the leader delays by {@code tidemark.replica.hw.linger.ms}.
   */
  public void refreshHighWatermark(PartitionReplica replica) {
    if (replica instanceof PartitionFollower
        && replica.highWatermark() < replica.log().logEndOffset()) {
      of(replica).request(false);
    }
  }

  /**
   * Stops redirecting consumers to a follower for a while, because it has reported that it keeps
   * being too stale to serve them.
   */
  public void avoid(PartitionLeader leader, int followerId) {
    ((LeaderGate) of(leader)).avoid(followerId, shard.clock().monotonicMs());
  }

  /** Whether a follower is likely to meet the topic's staleness bound, if it has one. */
  public boolean canServeConsumers(PartitionLeader leader, int followerId) {
    long boundMs = topics.of(leader.log().id().topic()).maxStalenessMs();
    if (boundMs < 0) {
      return true;
    }
    boolean idle = leader.followerEndOffset(followerId) == leader.log().logEndOffset();
    long maxSilenceMs =
        Math.max(boundMs / 2, config.followerWaitMs()) + (idle ? config.replicaFetchWaitMs() : 0);
    return leader.lastFetchMs(followerId) >= shard.replicaClock().monotonicMs() - maxSilenceMs
        && !((LeaderGate) of(leader)).avoids(followerId, shard.clock().monotonicMs());
  }

  Moment now() {
    return new Moment(++sequence, shard.clock().monotonicNs(), shard.clock().wallMs());
  }

  void remove(PartitionReplica replica, ReadGate gate) {
    gates.remove(replica, gate);
  }

  ReadPointFetcher fetcher(int leaderId, boolean round) {
    return fetchers.computeIfAbsent(
        new Route(leaderId, round),
        route -> new ReadPointFetcher(this, newChannel.apply(leaderId), round));
  }
}
