package dev.tidemark.replication;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.RoleListener;
import dev.tidemark.replica.fetch.ReplicaFetcher;
import dev.tidemark.replica.losttail.ElectionLoss;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Assigns followers to fetchers, one fetcher per shard of each leader broker. A fetcher starts with
 * its first follower and stops with its last. Followers change fetchers at the end of the event, so
 * that one metadata update results in one Fetch request. Owned by the data shard.
 */
final class ReplicaFetchers implements RoleListener {
  private static final int NO_LEADER = -1;

  private static final Comparator<Source> ORDER =
      Comparator.comparingInt(Source::brokerId)
          .thenComparingInt(source -> source.share().placement().count())
          .thenComparingInt(source -> source.share().index());

  /** The shard of a leader that a partition is fetched from. */
  record Source(int brokerId, Share share) {}

  private final Timers timers;
  private final IntFunction<ShardPlacement> placements;
  private final Function<Source, ReplicaFetcher> newFetcher;
  private final BiConsumer<LogId, ElectionLoss> elections;
  private final Map<Source, ReplicaFetcher> byLeader = new TreeMap<>(ORDER);
  private final Map<PartitionFollower, Source> leaders = new LinkedHashMap<>();
  private Set<PartitionFollower> moving = new LinkedHashSet<>();
  private Consumer<HostedReplica> mirrors = replica -> {};
  private Consumer<HostedReplica> leaderCheck = replica -> {};
  private boolean stopped;

  /** {@code elections} is notified when a follower becomes the leader. */
  ReplicaFetchers(
      Timers timers,
      IntFunction<ShardPlacement> placements,
      Function<Source, ReplicaFetcher> newFetcher,
      BiConsumer<LogId, ElectionLoss> elections) {
    this.timers = timers;
    this.placements = placements;
    this.newFetcher = newFetcher;
    this.elections = elections;
  }

  @Override
  public void onFollowing(PartitionFollower follower) {
    if (stopped || Objects.equals(leaders.get(follower), sourceOf(follower))) {
      return;
    }
    if (moving.isEmpty()) {
      timers.schedule(0, this::move);
    }
    moving.add(follower);
  }

  @Override
  public void onFollowingEnded(PartitionFollower follower) {
    moving.remove(follower);
    unassign(follower);
    stopIdleFetchers();
  }

  void setLeaderCheck(Consumer<HostedReplica> onLeading) {
    leaderCheck = onLeading;
  }

  @Override
  public void onLeading(HostedReplica replica) {
    leaderCheck.accept(replica);
  }

  void setMirrors(Consumer<HostedReplica> onMirroring) {
    mirrors = onMirroring;
  }

  @Override
  public void onMirroring(HostedReplica replica) {
    mirrors.accept(replica);
  }

  @Override
  public void onElected(LogId partition, ElectionLoss loss) {
    elections.accept(partition, loss);
  }

  private @Nullable Source sourceOf(PartitionFollower follower) {
    if (follower.leaderId() == NO_LEADER) {
      return null;
    }
    LogId id = follower.log().id();
    ShardPlacement placement = placements.apply(follower.leaderId());
    return new Source(
        follower.leaderId(), placement.share(placement.ownerOf(id.topic(), id.partition())));
  }

  /** A leader may have registered again with a different number of shards. */
  void onBrokersChanged() {
    if (byLeader.keySet().stream()
        .anyMatch(one -> !one.share().placement().equals(placements.apply(one.brokerId())))) {
      leaders.keySet().forEach(this::onFollowing);
    }
  }

  /** Reconnects the stalled fetchers of the leaders that pass the test. */
  void reconnectStalled(IntPredicate leaderIds) {
    List.copyOf(byLeader.values()).stream()
        .filter(fetcher -> leaderIds.test(fetcher.leaderId()))
        .forEach(ReplicaFetcher::reconnectIfStalled);
  }

  private void move() {
    Set<PartitionFollower> all = moving;
    moving = new LinkedHashSet<>();
    if (stopped) {
      return;
    }
    Map<Source, List<PartitionFollower>> joining = new TreeMap<>(ORDER);
    for (PartitionFollower follower : all) {
      Source leader = sourceOf(follower);
      if (Objects.equals(leaders.get(follower), leader)) {
        continue; // its leader has changed back
      }
      unassign(follower);
      if (leader != null) {
        leaders.put(follower, leader);
        joining.computeIfAbsent(leader, id -> new ArrayList<>()).add(follower);
      }
    }
    joining.forEach(
        (leader, followers) -> byLeader.computeIfAbsent(leader, newFetcher).add(followers));
    stopIdleFetchers();
  }

  private void unassign(PartitionFollower follower) {
    Source leader = leaders.remove(follower);
    ReplicaFetcher fetcher = leader == null ? null : byLeader.get(leader);
    if (fetcher != null) {
      fetcher.remove(follower);
    }
  }

  private void stopIdleFetchers() {
    byLeader
        .values()
        .removeIf(fetcher -> {
          if (fetcher.isEmpty()) {
            fetcher.stop();
          }
          return fetcher.isEmpty();
        });
  }

  /** The number of fetchers. */
  int size() {
    return byLeader.size();
  }

  void stop() {
    stopped = true;
    byLeader.values().forEach(ReplicaFetcher::stop);
    byLeader.clear();
    leaders.clear();
    moving.clear();
  }
}
