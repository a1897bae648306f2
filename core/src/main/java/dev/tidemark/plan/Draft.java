package dev.tidemark.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A plan in progress: all assignments, and the rules that each optional move must keep. */
final class Draft {
  private static final long MIN_LARGE_BYTES = 1 << 20;

  /** Partitions below this fraction of the average size hold at most that share of all bytes. */
  private static final int LARGE_DIVISOR = 50;

  private static final Comparator<TopicPartition> BY_NAME =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  final PlanLimits limits;
  final List<DraftBroker> brokers = new ArrayList<>();
  final List<DraftBroker> destinations;
  final Collection<DraftTopic> topics;

  /** The partitions that the goal lets move, in an order that mixes the topics. */
  final List<DraftPartition> movable = new ArrayList<>();

  private final Goal.@Nullable Spread spread;
  private final Map<Integer, DraftBroker> byId = new HashMap<>();
  private final List<DraftPartition> all = new ArrayList<>();
  private final List<Plan.Share> before;
  private long changes;
  private boolean isLimitedByDisks;

  Draft(ClusterModel cluster, Goal goal, PlanLimits limits) {
    this.limits = limits;
    this.spread = goal.spread();
    addBrokers(cluster, goal);
    destinations = brokers.stream().filter(broker -> broker.takesReplicas).toList();
    topics = addPartitions(cluster);
    for (DraftPartition partition : all) {
      for (int id : partition.model.replicas()) {
        if (partition.model.isOriginal(id)) {
          broker(id).onOriginal(partition);
        }
      }
      partition.model.target().forEach(id -> partition.replicas.add(broker(id)));
      count(partition, 1);
      if (isInScope(partition)) {
        movable.add(partition);
      }
    }
    movable.sort(Comparator.comparingInt(one -> one.model.id().hashCode() * 0x9e3779b9));
    before = shares();
  }

  private void addBrokers(ClusterModel cluster, Goal goal) {
    Map<Integer, ClusterModel.Broker> registered = new TreeMap<>();
    cluster.brokers().forEach(broker -> registered.put(broker.id(), broker));
    List<String> racks =
        registered.values().stream().map(ClusterModel.Broker::rack).distinct().toList();
    Set<Integer> ids = new TreeSet<>(registered.keySet());
    cluster.partitions().forEach(partition -> ids.addAll(partition.replicas()));
    for (int id : ids) {
      ClusterModel.Broker known = registered.get(id);
      DraftBroker broker =
          known == null
              ? new DraftBroker(
                  brokers.size(),
                  -1,
                  new ClusterModel.Broker(id, "", ClusterModel.State.DOWN, List.of()),
                  goal,
                  limits)
              : new DraftBroker(brokers.size(), racks.indexOf(known.rack()), known, goal, limits);
      brokers.add(broker);
      byId.put(id, broker);
    }
  }

  private Collection<DraftTopic> addPartitions(ClusterModel cluster) {
    List<ClusterModel.Partition> sorted = new ArrayList<>(cluster.partitions());
    sorted.sort(Comparator.comparing(ClusterModel.Partition::id, BY_NAME));
    long[] sizes = sorted.stream().mapToLong(this::largestReplicaBytes).toArray();
    double largeBytes =
        Math.max(
            (double) MIN_LARGE_BYTES, Arrays.stream(sizes).average().orElse(0) / LARGE_DIVISOR);
    Map<String, DraftTopic> byName = new LinkedHashMap<>();
    for (int i = 0; i < sizes.length; i++) {
      DraftTopic topic = byName.computeIfAbsent(sorted.get(i).id().topic(), DraftTopic::new);
      DraftPartition partition =
          new DraftPartition(sorted.get(i), topic, sizes[i], sizes[i] >= largeBytes);
      topic.add(partition, brokers.size());
      all.add(partition);
    }
    return byName.values();
  }

  private long largestReplicaBytes(ClusterModel.Partition partition) {
    long bytes = 0;
    for (int id : partition.replicas()) {
      bytes = Math.max(bytes, broker(id).model.bytesOf(partition.id()));
    }
    return bytes;
  }

  private DraftBroker broker(int id) {
    return Objects.requireNonNull(byId.get(id));
  }

  private boolean isInScope(DraftPartition partition) {
    return spread == null || spread.topic().equals(partition.model.id().topic());
  }

  /**
   * Whether the partition may change although it need not. A running move is not disturbed, and no
   * move starts that would wait for a replica other than {@code from}. A topic that the operator
   * has named is always free.
   */
  boolean isFree(DraftPartition partition, @Nullable DraftBroker from) {
    if (spread != null) {
      return isInScope(partition);
    }
    if (partition.model.isMoving() || partition.model.leader() < 0) {
      return false;
    }
    return partition.isFullyInSync
        || partition.replicas.stream().noneMatch(one -> one != from && partition.isLagging(one));
  }

  /** Whether an optional move keeps the racks, and fills no disk beyond the percentage. */
  boolean canMove(DraftPartition partition, DraftBroker from, DraftBroker to, int percent) {
    return !partition.replicas.contains(to)
        && partition.rackChange(from, to) >= 0
        && isFree(partition, from)
        && !partition.isLagging(to)
        && fits(partition, to, percent);
  }

  boolean fits(DraftPartition partition, DraftBroker broker, int percent) {
    boolean fits = broker.hasSpaceFor(partition, percent);
    isLimitedByDisks |= !fits;
    return fits;
  }

  /** Orders brokers by how well they suit one more replica of the partition, the best first. */
  Comparator<DraftBroker> lightestFor(DraftPartition partition) {
    Comparator<DraftBroker> byLoad =
        Comparator.comparingLong(broker -> broker.load(partition.kind));
    Comparator<DraftBroker> byTopic = Comparator.comparingInt(partition.topic::replicasOn);
    return partition.kind == DraftPartition.Kind.LARGE && spread == null
        ? byLoad.thenComparing(byTopic)
        : byTopic.thenComparing(byLoad);
  }

  /** The new replica takes the old one's place in the list. */
  void move(DraftPartition partition, DraftBroker from, DraftBroker to, Plan.Reason reason) {
    List<DraftBroker> replicas = new ArrayList<>(partition.replicas);
    replicas.set(replicas.indexOf(from), to);
    assign(partition, replicas, reason);
  }

  void assign(DraftPartition partition, List<DraftBroker> replicas, Plan.Reason reason) {
    count(partition, -1);
    partition.replicas.clear();
    partition.replicas.addAll(replicas);
    count(partition, 1);
    if (reason.compareTo(partition.reason) < 0) {
      partition.reason = reason;
    }
    changes++;
  }

  private static void count(DraftPartition partition, int sign) {
    for (DraftBroker broker : partition.replicas) {
      broker.count(partition, sign);
      partition.topic.count(broker, sign);
    }
  }

  long changes() {
    return changes;
  }

  private List<Plan.Share> shares() {
    int[] leaders = new int[brokers.size()];
    long[] bytes = new long[brokers.size()];
    for (DraftPartition partition : all) {
      leaders[partition.replicas.get(0).index]++;
      partition.replicas.forEach(broker -> bytes[broker.index] += partition.bytes);
    }
    return brokers.stream()
        .map(one ->
            new Plan.Share(
                one.replicas(true) + one.replicas(false), leaders[one.index], bytes[one.index]))
        .toList();
  }

  Plan toPlan(List<Plan.Obstacle> obstacles) {
    List<Plan.Move> moves = new ArrayList<>();
    for (DraftPartition partition : all) {
      List<Integer> from = partition.model.target();
      List<Integer> to = partition.replicas.stream().map(broker -> broker.id).toList();
      if (!to.equals(from)) {
        long bytes =
            partition.replicas.stream().mapToLong(broker -> broker.bytesToCopy(partition)).sum();
        boolean resizes =
            to.size() != partition.model.replicas().size() - partition.model.adding().size();
        moves.add(new Plan.Move(partition.model.id(), from, to, bytes, resizes, partition.reason));
      }
    }
    List<Plan.Share> after = shares();
    return new Plan(
        moves,
        obstacles,
        brokers.stream()
            .map(one -> new Plan.Load(one.id, before.get(one.index), after.get(one.index)))
            .toList(),
        isLimitedByDisks);
  }
}
