package dev.tidemark.partition;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.ActiveLogs;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.ProducerLimit;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.fetch.LedPartitions;
import dev.tidemark.replica.stats.TopicStats;
import dev.tidemark.shard.ShardPlacement.Share;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.Tiers;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * A shard's replicas, indexed by topic name and topic id. It also derives from the metadata the
 * error for a partition that is not served here. Owned by the data shard.
 */
public final class Partitions implements LedPartitions {
  /** Beyond this many changed partitions, all partitions count as changed. */
  private static final int MAX_TRACKED_CHANGES = 1000;

  private final Share share;
  private final ActiveLogs activeLogs;
  private final ProducerLimit producerLimit = new ProducerLimit();
  private final TreeMap<String, HostedTopic> byName = new TreeMap<>();
  private final Map<Uuid, HostedTopic> byId = new HashMap<>();
  private final ReplicaSlots slots = new ReplicaSlots(this);
  private final ArrayDeque<HostedTopic> topicsWithPending = new ArrayDeque<>();
  private Function<AssignedLog, @Nullable HostedReplica> replicaFactory = log -> null;
  private Consumer<Runnable> afterCreation = Runnable::run;
  private Consumer<HostedReplica> deferredRoles = replica -> {};
  private final TopicStats stats = new TopicStats(null);
  private final Set<LogId> changed = new LinkedHashSet<>();
  private final CheckpointRequests checkpointRequests = new CheckpointRequests();
  private boolean allChanged = true;
  private final MetadataView view;
  private LeaderProofs proofs = LeaderProofs.NOT_NEEDED;
  private @Nullable Tiers tiers;
  private boolean hasRegistry;

  /**
   * Creates a shard without replicas.
   *
   * @param view supplies the topics that are hosted elsewhere
   * @param maxOpenLogs the limit on logs with open files, across all shards
   */
  public Partitions(MetadataView view, Share share, int maxOpenLogs) {
    this.view = view;
    this.share = share;
    this.activeLogs = new ActiveLogs(maxOpenLogs / share.placement().count());
  }

  /** For one data shard, without a limit on open logs. */
  public Partitions(MetadataView view) {
    this(view, Share.ALL, Integer.MAX_VALUE);
  }

  /** The partitions that this shard owns. */
  public Share share() {
    return share;
  }

  /** The state of each partition directory name. */
  public ReplicaSlots slots() {
    return slots;
  }

  public boolean owns(LogId id) {
    return share.owns(id.topic(), id.partition());
  }

  /** The partition's leader role, or null if this shard does not lead it. */
  public @Nullable PartitionLeader find(String topic, int partition) {
    HostedReplica replica = replica(topic, partition);
    return replica == null ? null : replica.leader();
  }

  /** The partition's leader role, or null if this shard does not lead it. */
  @Override
  public @Nullable PartitionLeader find(Uuid topicId, int partition) {
    HostedReplica replica = replica(topicId, partition);
    return replica == null ? null : replica.leader();
  }

  /** The partition's leader role, or null if this shard does not lead it. */
  public @Nullable PartitionLeader find(TopicPartition partition) {
    return find(partition.topic(), partition.partition());
  }

  /** Lets leaders serve clients only while they have a proof. */
  public void setProofs(LeaderProofs required) {
    proofs = required;
  }

  public void setTiers(Tiers access) {
    tiers = access;
  }

  public Tiers tiers() {
    return requireNonNull(tiers, "the shard has not started");
  }

  /** A replica's log with its history in the bucket, for this event. */
  public ClientLog clientLog(PartitionReplica replica) {
    return replica.log().config().isTiered()
        ? tiers().clientLog(replica)
        : ClientLog.local(replica);
  }

  public LeaderProofs proofs() {
    return proofs;
  }

  /** Whether the lease lets all leaders serve now. Without it, see {@link #serving}. */
  public boolean mayServe() {
    return proofs.holdsLease();
  }

  /**
   * The leader role for a client request; null if this shard does not lead the partition or cannot
   * prove it.
   */
  public @Nullable PartitionLeader serving(String topic, int partition) {
    return ifProven(find(topic, partition));
  }

  /**
   * The leader role for a client request; null if this shard does not lead the partition or cannot
   * prove it.
   */
  public @Nullable PartitionLeader serving(Uuid topicId, int partition) {
    return ifProven(find(topicId, partition));
  }

  private @Nullable PartitionLeader ifProven(@Nullable PartitionLeader leader) {
    return leader != null && proofs.mayServe(leader) ? leader : null;
  }

  /** The role of this broker in a partition, or null if it has none. */
  public @Nullable PartitionReplica role(String topic, int partition) {
    HostedReplica replica = replica(topic, partition);
    return replica == null ? null : replica.role();
  }

  /** The role of this broker in a partition, or null if it has none. */
  public @Nullable PartitionReplica role(Uuid topicId, int partition) {
    HostedReplica replica = replica(topicId, partition);
    return replica == null ? null : replica.role();
  }

  /** Whether the replica is hosted here. Unlike the lookups, this creates no pending log. */
  public boolean isCreated(String topic, int partition) {
    return created(topic, partition) != null;
  }

  @Nullable HostedReplica created(String topic, int partition) {
    HostedTopic hosted = byName.get(topic);
    return hosted == null ? null : hosted.partition(partition);
  }

  /** The replica, or null if it is not hosted here. */
  public @Nullable HostedReplica replica(String topic, int partition) {
    HostedTopic hosted = byName.get(topic);
    return hosted == null ? null : replica(hosted, partition);
  }

  /** The replica, or null if it is not hosted here. */
  public @Nullable HostedReplica replica(Uuid topicId, int partition) {
    HostedTopic hosted = byId.get(topicId);
    return hosted == null ? null : replica(hosted, partition);
  }

  private @Nullable HostedReplica replica(HostedTopic topic, int partition) {
    HostedReplica found = topic.partition(partition);
    return found == null && topic.hasPending() ? topic.create(partition, replicaFactory) : found;
  }

  /** The replica that owns a log; null if the partition has a different log by now, or none. */
  public @Nullable HostedReplica replicaOf(PartitionLog log) {
    HostedReplica found = replica(log.id().topicId(), log.id().partition());
    return found == null || found.log() != log ? null : found;
  }

  /** Sets what creates pending logs, and what implements {@link #afterCreation}. */
  public void setLogFactory(
      Function<AssignedLog, @Nullable HostedReplica> factory, Consumer<Runnable> whenCreated) {
    replicaFactory = factory;
    afterCreation = whenCreated;
  }

  public void setDeferredRoles(Consumer<HostedReplica> applyIfDeferred) {
    deferredRoles = applyIfDeferred;
  }

  /**
   * Gives a replica its new role now if that waits for a later slice of {@code ReplicaUpdates}.
   * Must not be called from a callback of the replica, since its role may end.
   */
  public void applyDeferredRole(String topic, int partition) {
    HostedReplica replica = replica(topic, partition);
    if (replica != null) {
      deferredRoles.accept(replica);
    }
  }

  /** Runs {@code action} once new partitions have their directories or are offline. */
  public void afterCreation(Runnable action) {
    afterCreation.accept(action);
  }

  /**
   * Adds a pending partition, which is created on first access or by {@link #createNextPending}.
   */
  public void addPending(AssignedLog log) {
    HostedTopic topic = topic(log.id());
    topic.addPending(log);
    if (topicsWithPending.peekLast() != topic) {
      topicsWithPending.add(topic);
    }
  }

  /** Creates the next pending partition. Returns false if there is none. */
  public boolean createNextPending() {
    HostedTopic topic = topicsWithPending.peek();
    while (topic != null && !topic.hasPending()) {
      topicsWithPending.remove();
      topic = topicsWithPending.peek();
    }
    if (topic == null) {
      return false;
    }
    topic.createNext(replicaFactory);
    return true;
  }

  /** The name of a topic, or null when there is none with that id. */
  public @Nullable String topicName(Uuid topicId) {
    HostedTopic hosted = byId.get(topicId);
    if (hosted != null) {
      return hosted.name();
    }
    for (ReplicaSlot one : slots.offline()) {
      if (one.id().topicId().equals(topicId)) {
        return one.id().topic();
      }
    }
    TopicImage elsewhere = view.image().topics().getTopic(topicId);
    return elsewhere == null ? null : elsewhere.name();
  }

  /**
   * The error for a partition that {@link #find} does not find, because it is offline, is not led
   * here or does not exist.
   */
  public Errors missing(String topic, int partition) {
    if (isOffline(topic, partition)) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    TopicImage known = view.image().topics().getTopic(topic);
    boolean exists =
        replica(topic, partition) != null
            || (known != null && known.partitions().containsKey(partition));
    return exists ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.UNKNOWN_TOPIC_OR_PARTITION;
  }

  /**
   * Like {@link #missing(String, int)}, for a request with a current leader epoch (-1 for none). An
   * epoch mismatch takes precedence, but is not assumed: a request to the wrong broker may still
   * have the right epoch (KAFKA-14078).
   */
  public Errors missing(String topic, int partition, int leaderEpoch) {
    PartitionReplica role = role(topic, partition);
    Errors wrongEpoch = role == null ? Errors.NONE : role.checkEpoch(leaderEpoch);
    return wrongEpoch == Errors.NONE ? missing(topic, partition) : wrongEpoch;
  }

  @Override
  public Errors missing(Uuid topicId, int partition, int leaderEpoch) {
    String topic = topicName(topicId);
    return topic == null ? Errors.UNKNOWN_TOPIC_ID : missing(topic, partition, leaderEpoch);
  }

  /** The error message for a partition that {@link #find} does not find. */
  public String missingReason(String topic, int partition) {
    ReplicaSlot one = slots.offline(topic, partition);
    return one == null
        ? topic + "-" + partition + " is not served by this broker"
        : "%s-%d is offline: %s".formatted(topic, partition, one.offlineReason());
  }

  /** Why a partition is offline, or null if it is not. Callable from any shard. */
  public @Nullable String offlineReason(String topic, int partition) {
    return isOffline(topic, partition) ? missingReason(topic, partition) : null;
  }

  /** Whether the partition is assigned to this broker but cannot be served. */
  public boolean isOffline(String topic, int partition) {
    return slots.offline(topic, partition) != null;
  }

  /** The logs of hosted partitions that periodic work must visit. */
  public ActiveLogs activeLogs() {
    return activeLogs;
  }

  public ProducerLimit producerLimit() {
    return producerLimit;
  }

  /**
   * Marks a partition's checkpoint entry as changed, because it was added, removed or written to.
   */
  public void markChanged(LogId id) {
    if (changed.size() >= MAX_TRACKED_CHANGES) {
      markAllChanged();
    }
    if (!allChanged) {
      changed.add(id);
    }
  }

  public CheckpointRequests checkpointRequests() {
    return checkpointRequests;
  }

  /** Marks all checkpoint entries as changed. */
  public void markAllChanged() {
    allChanged = true;
    changed.clear();
  }

  /** The partitions that have changed since the previous call; null if all may have. */
  public @Nullable List<LogId> takeChanged() {
    List<LogId> taken = allChanged ? null : List.copyOf(changed);
    allChanged = false;
    changed.clear();
    return taken;
  }

  public boolean isOffline(LogId id) {
    ReplicaSlot one = slots.offline(id.topic(), id.partition());
    return one != null && one.id().equals(id);
  }

  /** The assigned partitions that cannot be served, ordered by directory name. */
  public Collection<LogId> offline() {
    return slots.offline().stream().map(ReplicaSlot::id).toList();
  }

  /** Cancels the creation of a partition, if it is pending. */
  public void removePending(LogId id) {
    HostedTopic hosted = byId.get(id.topicId());
    if (hosted != null) {
      hosted.removePending(id.partition());
    }
  }

  /** Removes a hosted or pending partition; only for {@link ReplicaSlots}. */
  void remove(LogId id) {
    HostedTopic hosted = byId.get(id.topicId());
    if (hosted == null) {
      return;
    }
    hosted.removePending(id.partition());
    HostedReplica partition = hosted.partition(id.partition());
    if (partition != null) {
      hosted.remove(id.partition());
      activeLogs.remove(partition.log());
      markChanged(id);
    }
  }

  /** Adds a replica, which then serves in its role. */
  public void host(HostedReplica partition) {
    slots.of(partition.log().id()).transitionToServing(partition);
  }

  /** Only for {@link ReplicaSlots}. */
  void add(HostedReplica partition) {
    HostedTopic hosted = topic(partition.log().id());
    hosted.put(partition.log().id().partition(), partition);
    activeLogs.add(partition.log());
    markChanged(partition.log().id());
  }

  private HostedTopic topic(LogId id) {
    HostedTopic topic = byId.get(id.topicId());
    if (topic == null) {
      topic =
          byName.computeIfAbsent(id.topic(), name -> new HostedTopic(name, id.topicId(), stats));
      byId.put(id.topicId(), topic);
    }
    return topic;
  }

  /** Removes a topic. Returns the slots of its hosted replicas, which are now closing. */
  public List<ReplicaSlot> removeTopic(Uuid topicId) {
    HostedTopic hosted = byId.get(topicId);
    if (hosted == null) {
      return List.of();
    }
    List<ReplicaSlot> closing =
        hosted.hosted().stream().map(one -> slots.of(one.log().id())).toList();
    closing.forEach(ReplicaSlot::transitionToClosing);
    byId.remove(topicId);
    byName.remove(hosted.name());
    topicsWithPending.removeIf(topic -> topic == hosted);
    return closing;
  }

  /** The read and write counters for all topics. */
  public TopicStats stats() {
    return stats;
  }

  /** The hosted topics whose names sort after {@code name}, in order; all of them for null. */
  public Collection<HostedTopic> topicsAfter(@Nullable String name) {
    return name == null ? byName.values() : byName.tailMap(name, false).values();
  }

  /** Visits a topic's hosted replicas in partition order. */
  public void forEachOf(String topic, Consumer<HostedReplica> action) {
    HostedTopic hosted = byName.get(topic);
    if (hosted != null) {
      hosted.hosted().forEach(action);
    }
  }

  /** Visits all replicas, ordered by topic name and partition. */
  public void forEachReplica(Consumer<HostedReplica> action) {
    for (HostedTopic hosted : byName.values()) {
      hosted.hosted().forEach(action);
    }
  }

  /**
   * Like {@link #forEachReplica} without a copy. {@code visitor} must not add or remove replicas.
   */
  public void visitReplicas(Consumer<HostedReplica> visitor) {
    byName.values().forEach(topic -> topic.forEachHosted(visitor));
  }

  /** Visits the roles of all replicas, ordered by topic name and partition. */
  public void forEach(Consumer<PartitionReplica> action) {
    forEachReplica(replica -> {
      PartitionReplica role = replica.role();
      if (role != null) {
        action.accept(role);
      }
    });
  }

  /** Visits all leaders, ordered by topic name and partition. */
  public void forEachLeader(Consumer<PartitionLeader> action) {
    forEachReplica(replica -> {
      PartitionLeader leader = replica.leader();
      if (leader != null) {
        action.accept(leader);
      }
    });
  }

  /** Whether this broker runs the schema registry. */
  public void setHasRegistry(boolean isOn) {
    hasRegistry = isOn;
  }

  /** Whether only conditional appends may change the topic. */
  public boolean isReservedForRegistry(String topic) {
    return hasRegistry && SchemasTopic.isManaged(view.image(), topic);
  }
}
