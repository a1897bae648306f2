package dev.tidemark.sim.fault;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.virtual.SimShard;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * Kills the leader of a partition, and often its successor, so that their logs diverge. Followers
 * may fall behind first, each at its own time, and the last of them may stay behind until the end.
 * The fault may end with a power loss of all running nodes.
 */
final class LeaderKills {
  private static final int PERCENT_HINDERED = 90;
  private static final int PERCENT_CUT = 30;
  private static final int PERCENT_SUCCESSOR = 55;
  private static final int PERCENT_AT_ONCE = 75;
  private static final int PERCENT_WRITTEN_BACK = 80;
  private static final int PERCENT_OUTAGE = 70;
  private static final int MAX_STAGGER_MS = 150;
  private static final int MAX_LEADERSHIP_MS = 900;
  private static final int FAILOVER_LIMIT_MS = 4_000;
  private static final int MIN_RETURN_MS = 500;
  private static final int IN_SYNC_LIMIT_MS = 2_000;
  private static final int SUCCESSOR_LIMIT_MS = 12_000;

  private final FaultContext context;
  private final CommittedState committed;
  private final boolean allowsOutage;
  private final Consumer<String> addDetail;
  private final Runnable onDone;
  private final String topic;
  private final int partition;

  /** Each action lets one follower replicate again; oldest first. */
  private final ArrayDeque<Runnable> releases = new ArrayDeque<>();

  private boolean awaitsSuccessor;

  LeaderKills(
      FaultContext context,
      CommittedState committed,
      boolean allowsOutage,
      Consumer<String> addDetail,
      Runnable onDone) {
    this.context = context;
    this.committed = committed;
    this.allowsOutage = allowsOutage;
    this.addDetail = addDetail;
    this.onDone = onDone;
    List<String> topics = new ArrayList<>(List.of(context.topic, context.topic));
    topics.add(TransactionHistory.TOPIC);
    if (allowsOutage) { // only this topic does not sync
      topics.addAll(Collections.nCopies(2 * topics.size(), ClusterChecks.UNSAFE_TOPIC));
    }
    topics.removeIf(name -> !name.equals(context.topic) && committed.leader(name, 0) < 0);
    this.topic = context.pick(topics);
    this.partition =
        topic.equals(context.topic) ? context.randomness.nextInt(context.partitions) : 0;
  }

  /** Prefers a partition that is in sync, since only then can any follower succeed the leader. */
  void inject(int durationMs) {
    context.when(committed::isFullyInSync, IN_SYNC_LIMIT_MS, () -> killFirst(durationMs));
  }

  private void killFirst(int durationMs) {
    int id = committed.leader(topic, partition);
    if (id < 0) {
      onDone.run();
      return;
    }
    ClusterNode first = context.cluster.node(id);
    hinderAndKill(
        first,
        () -> {
          if (context.randomness.chance(PERCENT_SUCCESSOR)) {
            release(0);
            killSuccessor(first, durationMs);
          } else {
            release(1);
            afterFailover(
                first,
                () -> {
                  first.start();
                  end(List.of(), MIN_RETURN_MS + durationMs);
                });
          }
        });
  }

  private void afterFailover(ClusterNode old, Runnable then) {
    context.when(
        () -> !List.of(-1, old.id()).contains(committed.leader(topic, partition)),
        FAILOVER_LIMIT_MS,
        then);
  }

  /** The likely successor falls behind first, so that the most records must be truncated. */
  private void hinderAndKill(ClusterNode leader, Runnable then) {
    int atMs = 0;
    for (int id : committed.assigned(topic, partition)) {
      ClusterNode follower = context.cluster.node(id);
      if (follower != leader && context.randomness.chance(PERCENT_HINDERED)) {
        context.after(atMs, "a follower falls behind", () -> hinder(follower, leader));
        atMs += context.randomness.nextInt(MAX_STAGGER_MS);
      }
    }
    killAfter(atMs + context.randomness.nextInt(MAX_LEADERSHIP_MS), leader, then);
  }

  private void hinder(ClusterNode follower, ClusterNode leader) {
    if (context.randomness.chance(PERCENT_CUT)) {
      addDetail.accept(follower.host() + " is cut off");
      context.cluster.network.cutOneWay(follower.host(), leader.host());
      releases.add(() -> context.cluster.network.healOneWay(follower.host(), leader.host()));
    } else {
      addDetail.accept(follower.host() + " stalls");
      List<SimShard> shards = follower.dataShards();
      shards.forEach(shard -> shard.stall(true));
      releases.add(() -> shards.forEach(shard -> shard.stall(false)));
    }
  }

  private void release(int keep) {
    while (releases.size() > keep) {
      releases.remove().run();
    }
  }

  private void killAfter(int delayMs, ClusterNode leader, Runnable then) {
    context.after(
        delayMs,
        "kill the leader",
        () -> {
          addDetail.accept("%s dies as leader of %s-%d".formatted(leader.host(), topic, partition));
          leader.kill();
          if (context.randomness.chance(PERCENT_WRITTEN_BACK)) {
            leader.machine().disk().writeBack(); // as the kernel does while the process is down
          }
          then.run();
        });
  }

  private void killSuccessor(ClusterNode first, int durationMs) {
    awaitsSuccessor = true;
    for (ClusterNode node : context.cluster.brokers()) {
      node.afterEvents(() -> killIfLeader(node, first, durationMs));
    }
    context.when(
        () -> !awaitsSuccessor,
        SUCCESSOR_LIMIT_MS,
        () -> {
          if (awaitsSuccessor) {
            stopWatching();
            end(List.of(first), 0);
          }
        });
  }

  private void killIfLeader(ClusterNode node, ClusterNode first, int durationMs) {
    NodeInsight insight = node.insight();
    if (insight == null || !(insight.replica(topic, partition) instanceof PartitionLeader)) {
      return;
    }
    stopWatching();
    Runnable then =
        () -> {
          release(0);
          first.start();
          afterFailover(node, () -> end(List.of(node), durationMs));
        };
    if (context.randomness.chance(PERCENT_AT_ONCE)) {
      killAfter(0, node, then);
    } else {
      hinderAndKill(node, then);
    }
  }

  private void stopWatching() {
    awaitsSuccessor = false;
    context.cluster.brokers().forEach(node -> node.afterEvents(() -> {}));
  }

  private void end(List<ClusterNode> down, int delayMs) {
    context.after(
        delayMs,
        "all return",
        () -> {
          release(0);
          Runnable restart =
              () -> {
                down.forEach(ClusterNode::start);
                onDone.run();
              };
          if (allowsOutage && context.randomness.chance(PERCENT_OUTAGE)) {
            addDetail.accept("the others lose power");
            List<ClusterNode> others = new ArrayList<>(context.cluster.all());
            others.removeAll(down);
            new ProcessFaults(context, restart).powerLoss(others, 1);
          } else {
            restart.run();
          }
        });
  }
}
