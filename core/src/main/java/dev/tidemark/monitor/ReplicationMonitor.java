package dev.tidemark.monitor;

import dev.tidemark.env.Shard;
import dev.tidemark.group.CommittedOffsets;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.group.GroupStatus;
import dev.tidemark.healing.HealingStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metrics.Latency;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.tier.BucketStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Takes snapshots of a broker's replicas on request, from all its shards. Owned by shard 0. */
public final class ReplicationMonitor {
  private static final List<BucketStatus.State> BEST_FIRST =
      List.of(
          BucketStatus.State.UNUSED,
          BucketStatus.State.OK,
          BucketStatus.State.UNCLAIMED,
          BucketStatus.State.UNAVAILABLE,
          BucketStatus.State.NOT_CONFIGURED);

  private final int brokerId;
  private final ShardCalls<ShardMonitor> shards;
  private final Shard shard;
  private final GroupCoordination groups;
  private volatile Supplier<List<SyncStatus>> links = List::of;
  private volatile Supplier<List<DiskTrend>> disks = List::of;
  private LongSupplier clockSkewMs = () -> 0;
  private Supplier<@Nullable HealingStatus> healing = () -> null;

  public ReplicationMonitor(
      int brokerId, ShardCalls<ShardMonitor> shards, GroupCoordination groups) {
    this.brokerId = brokerId;
    this.shards = shards;
    this.shard = shards.shard(shards.here());
    this.groups = groups;
  }

  /**
   * Adds the state of links to later snapshots. Callable on any thread; the supplier must not
   * block.
   */
  public void reportLinks(Supplier<List<SyncStatus>> current) {
    links = current;
  }

  /** Like {@link #reportLinks}, for the growth of the log directories. */
  public void reportDisks(Supplier<List<DiskTrend>> current) {
    disks = current;
  }

  /** Sets the source of {@link ReplicationSnapshot#healing}. */
  public void reportHealing(Supplier<@Nullable HealingStatus> current) {
    healing = current;
  }

  /** Sets the source of {@link ReplicationSnapshot#clockSkewMs}. */
  public void reportClockSkew(LongSupplier current) {
    clockSkewMs = current;
  }

  /** Calls back on the shard with one page, which other threads may then read. */
  public void snapshot(SnapshotQuery query, Consumer<ReplicationSnapshot> callback) {
    if (query.groups()) {
      CommittedOffsets.list(groups, shard, listed -> page(query, listed, callback));
    } else {
      page(query, List.of(), callback);
    }
  }

  /** Calls back with all pages joined; other events run between the pages. */
  public void snapshotAllPages(SnapshotQuery query, Consumer<ReplicationSnapshot> callback) {
    List<ReplicaStatus> all = new ArrayList<>();
    snapshot(
        query, first -> collect(query, first, all, () -> callback.accept(first.withReplicas(all))));
  }

  private void collect(
      SnapshotQuery query, ReplicationSnapshot page, List<ReplicaStatus> all, Runnable done) {
    all.addAll(page.replicas());
    if (page.hasMore()) {
      Runnable next =
          () -> page(query.next(page), List.of(), one -> collect(query, one, all, done));
      shard.timers().schedule(0, next);
    } else {
      done.run();
    }
  }

  private void page(
      SnapshotQuery query, List<GroupStatus> listed, Consumer<ReplicationSnapshot> callback) {
    shards.<ShardMonitor.Page>gather(
        (monitor, done) -> monitor.afterFirstRound(() -> done.accept(monitor.page(query))),
        pages -> callback.accept(join(pages, listed)),
        ShardCalls::rethrow);
  }

  private ReplicationSnapshot join(List<ShardMonitor.Page> pages, List<GroupStatus> listed) {
    LeaderSummary.Builder summary = new LeaderSummary.Builder();
    pages.forEach(page -> summary.addAll(page.leaders()));
    Latency.Sample commits =
        pages.stream().map(ShardMonitor.Page::commits).reduce(Latency.Sample::plus).orElseThrow();
    List<ReplicaStatus> replicas =
        all(pages, ShardMonitor.Page::replicas)
            .sorted(Comparator.comparing(ReplicaStatus::topicPartition, ShardMonitor.ORDER))
            .toList();
    return new ReplicationSnapshot(
        brokerId,
        shard.clock().wallMs(),
        pages.get(0).serving(),
        summary.build(ReplicationHistory.commitLatency(commits)),
        replicas.stream().limit(ShardMonitor.PAGE_SIZE).toList(),
        replicas.size() > ShardMonitor.PAGE_SIZE
            || pages.stream().anyMatch(ShardMonitor.Page::hasMore),
        all(pages, ShardMonitor.Page::events).sorted(ReplicationHistory.OLDEST_FIRST).toList(),
        listed,
        all(pages, ShardMonitor.Page::damage).toList(),
        all(pages, ShardMonitor.Page::differences).toList(),
        all(pages, ShardMonitor.Page::failures).toList(),
        links.get(),
        clockSkewMs.getAsLong(),
        disks.get(),
        pages.get(0).usesRounds()
            ? new TreeSet<>(all(pages, ShardMonitor.Page::unconfirmed).toList())
            : null,
        healing.get(),
        all(pages, ShardMonitor.Page::overdue).toList(),
        worstOf(pages.stream().map(ShardMonitor.Page::bucket).toList()),
        all(pages, ShardMonitor.Page::stuck).toList());
  }

  /** The state of the shard that is worst off. A claim is handled once all shards know of it. */
  private static BucketStatus worstOf(List<BucketStatus> shards) {
    BucketStatus worst =
        Collections.max(
            shards,
            Comparator.comparingInt((BucketStatus one) -> BEST_FIRST.indexOf(one.state()))
                .thenComparingLong(BucketStatus::forMs));
    return shards.stream().allMatch(one -> one.lastClaim().equals(worst.lastClaim()))
        ? worst
        : new BucketStatus(worst.state(), worst.detail(), worst.forMs(), "", "");
  }

  private static <T> Stream<T> all(
      List<ShardMonitor.Page> pages, Function<ShardMonitor.Page, List<T>> part) {
    return pages.stream().flatMap(page -> part.apply(page).stream());
  }
}
