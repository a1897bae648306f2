package dev.tidemark.healing;

import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Goal;
import dev.tidemark.plan.Plan;
import dev.tidemark.plan.PlanLimits;
import dev.tidemark.plan.Planner;
import dev.tidemark.plan.TopicGrowth;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.internals.Topic;

/**
 * What healing would do next, as a pure function of the cluster. Whether it may is decided by
 * {@link BrokerHistory}.
 *
 * @param down the brokers that have replicas and do not serve
 * @param unmeasured the serving brokers whose free space is unknown
 * @param running the number of running moves
 * @param isGrowth whether the moves only raise topics to their default replication factor
 * @param isBalancing whether brokers are getting their share, which may take several plans
 */
record HealingPlan(
    SortedSet<Integer> down,
    List<Integer> unmeasured,
    long running,
    List<Plan.Move> moves,
    List<String> obstacles,
    boolean isGrowth,
    boolean isBalancing) {
  /** Each new replica is a directory to create, which must not crowd out other work. */
  static final int MAX_RUNNING_MOVES = 1_000;

  /** {@code targets} are the replication factors to which topics are to grow. */
  static HealingPlan of(
      ClusterModel cluster,
      HealingConfig config,
      Map<String, Integer> targets,
      boolean wasBalancing) {
    SortedSet<Integer> down = new TreeSet<>();
    cluster.partitions().forEach(one -> down.addAll(one.target()));
    List<Integer> unmeasured = new ArrayList<>();
    for (ClusterModel.Broker broker : cluster.brokers()) {
      if (broker.state() != ClusterModel.State.DOWN) {
        down.remove(broker.id());
        if (broker.logDirs().isEmpty()
            || !broker.logDirs().stream().allMatch(ClusterModel.LogDir::isMeasured)) {
          unmeasured.add(broker.id());
        }
      }
    }
    Collections.sort(unmeasured);
    // A partition without a leader has nothing to copy from, and may be waiting for the dead
    // broker.
    ClusterModel led =
        new ClusterModel(
            cluster.brokers(),
            cluster.partitions().stream().filter(one -> one.leader() >= 0).toList());
    long running =
        led.partitions().stream()
            .filter(one -> one.isMoving() && Collections.disjoint(one.target(), down))
            .count();

    // Nobody watches healing, so it takes steps that surely fit. The estimate shows where they
    // lead.
    PlanLimits limits = new PlanLimits(config.maxDiskPercent(), false, true);
    PlanLimits estimate = new PlanLimits(config.maxDiskPercent(), false);
    Map<String, Integer> factors = TopicGrowth.due(led, targets);
    List<Plan.Move> growing = List.of();
    List<String> unfitting = List.of();
    if (!factors.isEmpty()) {
      Plan growth = Planner.plan(led, Goal.resize(factors), limits);
      growing = first(growth, running, 0);
      if (growth.moves().isEmpty() && running == 0) {
        unfitting = growth.obstacles().stream().map(Plan.Obstacle::text).toList();
      }
    }
    if (!config.isEnabled() || !growing.isEmpty()) {
      return new HealingPlan(down, unmeasured, running, growing, unfitting, true, wasBalancing);
    }
    Set<Integer> lacking = lackingShare(led);
    Goal repair = new Goal(down, Map.of(), Goal.Extent.DISKS, null);
    Plan plan = Planner.plan(led, repair, limits);
    boolean isStep = plan.isLimitedByDisks() && (running > 0 || !plan.moves().isEmpty());
    List<String> obstacles =
        obstacles(cluster, isStep ? Planner.plan(led, repair, estimate) : plan, down);
    obstacles.addAll(unfitting);
    if ((wasBalancing || !lacking.isEmpty()) && plan.moves().isEmpty() && running == 0) {
      Plan even = Planner.plan(led, Goal.balance(Map.of()), limits);
      if (wasBalancing
          || even.loads().stream()
              .anyMatch(one ->
                  lacking.contains(one.brokerId())
                      && one.after().replicas() > one.before().replicas())) {
        return new HealingPlan(
            down,
            unmeasured,
            0,
            first(even, 0, 0),
            obstacles,
            false,
            even.moves().size() > MAX_RUNNING_MOVES
                || (even.isLimitedByDisks()
                    && even.bytes() > 0
                    && Planner.plan(led, Goal.balance(Map.of()), estimate).bytes() > even.bytes()));
      }
    }
    return new HealingPlan(
        down,
        unmeasured,
        running,
        first(plan, running, rebuilds(led, down)),
        obstacles,
        false,
        wasBalancing);
  }

  /**
   * The active brokers with less than half of the average number of replicas, of internal topics or
   * of the others. Bytes would be a restless trigger, since they jump when a segment is deleted.
   */
  private static Set<Integer> lackingShare(ClusterModel cluster) {
    Set<Integer> lacking = new TreeSet<>();
    for (boolean internal : new boolean[] {false, true}) {
      Map<Integer, Integer> counts = new TreeMap<>();
      cluster.brokers().stream()
          .filter(one -> one.state() == ClusterModel.State.ACTIVE)
          .forEach(one -> counts.put(one.id(), 0));
      for (ClusterModel.Partition partition : cluster.partitions()) {
        if (Topic.isInternal(partition.id().topic()) == internal) {
          partition.target().forEach(id -> counts.computeIfPresent(id, (key, count) -> count + 1));
        }
      }
      double average = counts.values().stream().mapToInt(count -> count).average().orElse(0);
      counts.values().removeIf(count -> 2 * count >= average);
      lacking.addAll(counts.keySet());
    }
    return lacking;
  }

  /** The running moves that replace a replica which is not in sync. */
  private static long rebuilds(ClusterModel cluster, Set<Integer> down) {
    return cluster.partitions().stream()
        .filter(one ->
            !one.isr().containsAll(one.removing()) && Collections.disjoint(one.target(), down))
        .count();
  }

  /** A dead broker's replicas wait only for other rebuilds, since a balance may take hours. */
  private static List<Plan.Move> first(Plan plan, long running, long rebuilds) {
    List<Plan.Move> first = new ArrayList<>();
    for (Plan.Move move :
        plan.moves().stream().sorted(Comparator.comparing(Plan.Move::reason)).toList()) {
      long ahead = move.reason() == Plan.Reason.LEAVING_BROKER ? rebuilds : running;
      if (ahead + first.size() < MAX_RUNNING_MOVES) {
        first.add(move);
      }
    }
    return first;
  }

  private static List<String> obstacles(ClusterModel cluster, Plan plan, Set<Integer> down) {
    List<String> all = new ArrayList<>(plan.obstacles().stream().map(Plan.Obstacle::text).toList());
    long offline =
        cluster.partitions().stream()
            .filter(one -> one.leader() < 0 && !Collections.disjoint(one.target(), down))
            .count();
    if (offline > 0) {
      all.add(
          "%s partitions have no leader to copy from; see 'tidemark doctor'".formatted(offline));
    }
    return all;
  }

  /** Completes "moved because". */
  String describe(Plan.Reason reason) {
    return switch (reason) {
      case LEAVING_BROKER ->
          down.size() == 1
              ? "broker " + down.first() + " is dead"
              : "brokers " + down + " are dead";
      case REPLICATION_FACTOR -> "topics have fewer replicas than their default";
      case FULL_DISK -> "a disk is nearly full";
      case RACKS -> "replicas share a rack";
      case BALANCE -> "a broker lacks its share of replicas";
      case LEADERS -> "a broker lacks its share of leaders";
    };
  }
}
