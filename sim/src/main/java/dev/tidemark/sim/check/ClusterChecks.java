package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.NodeObserver;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.fault.CommittedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants on each broker after each of its events. Only changes are compared, so an
 * event costs a few comparisons per replica on its node.
 */
public final class ClusterChecks implements NodeObserver, CommittedState {
  /**
   * A topic that may lose committed records under the injected faults, but must report every loss.
   */
  public static final String UNSAFE_TOPIC = "froth";

  /** A topic that two clusters take over in turns. Its own workload checks it. */
  public static final String SWAPPED_TOPIC = "wrack";

  private static final String METADATA = "__cluster_metadata-0";

  private final Violations violations;
  private final Map<String, LeaderTerms> terms = new HashMap<>();
  private final CommittedMetadata metadata;
  private final Completeness completeness;
  private final ReadChecks reads;
  private final TransactionHistory transactions;
  private final Map<LogId, PartitionModel> partitionModels = new HashMap<>();
  private final Map<Integer, NodeTracker> nodes = new TreeMap<>();
  private final Map<String, PartitionHistory> histories = new HashMap<>();
  private final RecoveredLogs recovered;
  private final Map<String, NodeTracker> byHost = new HashMap<>();
  private final Models models = new Models();
  private final ClockSpread clocks;
  private final @Nullable ClusterChecks source;
  private final ClientResponses responses;
  private final MatchingLogs metadataLogs;
  private final VoterDisks voters;
  private final CutHistory cuts;
  private final Map<LogId, Long> purgedEndOffsets = new HashMap<>();
  private final Set<Rot> rotten = new HashSet<>();
  private final Set<String> forgedTopics = new HashSet<>();
  private final Set<Integer> mayBeFenced = new HashSet<>();
  private final Set<LogId> electedByOperator = new HashSet<>();
  private final Map<Integer, MetadataImage> lastImages = new HashMap<>();
  private final List<LostTailEntry> deletedTails = new ArrayList<>();

  /** The mirrors that are being promoted, and from then on have no model. */
  private final Set<String> promoted = new HashSet<>();

  public ClusterChecks(Violations violations, TransactionHistory transactions) {
    this(violations, transactions, null);
  }

  /** The checks of a second cluster, which judge its mirrors by this cluster's committed logs. */
  public ClusterChecks forMirrors() {
    return new ClusterChecks(violations, new TransactionHistory(violations), this);
  }

  private ClusterChecks(
      Violations violations, TransactionHistory transactions, @Nullable ClusterChecks source) {
    this.source = source;
    this.clocks = source == null ? new ClockSpread() : source.clocks;
    this.transactions = transactions;
    this.violations = violations;
    this.metadata = new CommittedMetadata(violations, this::onPartition);
    this.reads = new ReadChecks(violations, models);
    this.completeness = new Completeness(metadata, violations, this::replicaOn);
    this.recovered = new RecoveredLogs(violations, metadata);
    this.cuts =
        new CutHistory(violations, id -> hasModel(id.topic()) ? partitionModels.get(id) : null);
    this.voters = new VoterDisks(violations);
    this.responses = new ClientResponses(models, violations, host -> byHost.containsKey(host));
    this.metadataLogs = new MatchingLogs(METADATA, violations);
  }

  /** Tracks a node's replicas, in the node's iteration order. */
  private final class NodeTracker {
    private final ClusterNode node;
    private final List<ReplicaTracker> replicas = new ArrayList<>();

    /**
     * For each replica that the node has closed, the partition epoch in the node's metadata at that
     * time.
     */
    private final Map<LogId, Integer> closedAtEpochs = new HashMap<>();

    private int next;
    private boolean mayServe;

    NodeTracker(ClusterNode node) {
      this.node = node;
    }

    void check(NodeInsight insight) {
      next = 0;
      mayServe = insight.mayServe();
      insight.forEachReplica(this::check);
      if (next < replicas.size()) {
        List<ReplicaTracker> closed = replicas.subList(next, replicas.size());
        for (ReplicaTracker one : closed) {
          recovered.onClosed(node.id(), one);
          TopicImage topic =
              insight.applied(one.model.id).topics().getTopic(one.model.id.topicId());
          if (topic != null) {
            closedAtEpochs.put(
                one.model.id,
                Objects.requireNonNull(topic.partitions().get(one.model.id.partition()))
                    .partitionEpoch);
          }
        }
        closed.clear();
      }
    }

    private void check(HostedReplica replica) {
      if (!hasModel(replica.log().id().topic())) {
        return;
      }
      if (next == replicas.size() || replicas.get(next).replica != replica) {
        ReplicaTracker found = find(replica.log().id());
        if (found == null || found.replica != replica) {
          found = new ReplicaTracker(node, replica, modelOf(replica.log().id()), violations);
          found.model.closedEndOffsets.remove(node.id());
          if (wasUnassignedWhileClosed(found.model.id)) {
            recovered.onMovedAway(node.id(), found.model.id);
          }
          // A move may have copied segments before the cleaner ran, under an earlier policy.
          boolean mayBeCompacted =
              found.log.config().compact() || found.model.committed.isCompacted();
          recovered.onOpened(node, found.log, mayBeCompacted);
        } else {
          replicas.remove(found);
        }
        replicas.add(next, found);
      }
      replicas.get(next++).check(ClusterChecks.this, node.id(), mayServe);
    }

    /**
     * Whether the replica was unassigned from this node since it was closed. A node with stale
     * metadata may act on an unassignment long after it was committed.
     */
    private boolean wasUnassignedWhileClosed(LogId id) {
      Integer epoch = closedAtEpochs.remove(id);
      return epoch != null
          && states(id).stream()
              .anyMatch(state ->
                  state.partitionEpoch >= epoch && !Replicas.contains(state.replicas, node.id()));
    }

    /**
     * Finds a replica by topic name rather than id, because clients address a partition by name
     * even after its topic was deleted and recreated.
     */
    @Nullable ReplicaTracker findByName(LogId id) {
      return replicas.stream()
          .filter(one -> one.log.id().dirName().equals(id.dirName()))
          .findFirst()
          .orElse(null);
    }

    @Nullable ReplicaTracker find(LogId id) {
      for (ReplicaTracker one : replicas) {
        if (one.log.id().equals(id)) {
          return one;
        }
      }
      return null;
    }
  }

  private final class Models implements ClientResponses.Models {
    @Override
    public @Nullable CommittedLog current(String topic, Uuid topicId, int partition) {
      TopicsImage topics = image().topics();
      TopicImage found =
          topicId.equals(Uuid.ZERO_UUID) ? topics.getTopic(topic) : topics.getTopic(topicId);
      return found == null
          ? null
          : modelOf(new LogId(found.name(), partition, found.id())).committed;
    }

    @Override
    public @Nullable CommittedLog onHost(String host, String topic, Uuid topicId, int partition) {
      for (ReplicaTracker one : Objects.requireNonNull(byHost.get(host)).replicas) {
        LogId id = one.model.id;
        if (id.partition() == partition
            && (id.topicId().equals(topicId) || id.topic().equals(topic))) {
          return one.model.isUnpredictable() ? null : one.model.committed;
        }
      }
      return null;
    }

    @Override
    public boolean areMirrors() {
      return source != null;
    }

    @Override
    public boolean isPredictable(TopicPartition partition) {
      TopicImage topic = image().topics().getTopic(partition.topic());
      return hasModel(topic.name())
          && !modelOf(new LogId(topic.name(), partition.partition(), topic.id())).isUnpredictable();
    }

    @Override
    public long maxStalenessMs(LogId id) {
      return Long.parseLong(metadata.config(id, ReadConfig.MAX_STALENESS_MS, "-1"));
    }
  }

  /** Starts observing the nodes and their responses. */
  public void observe(SimulatedCluster cluster) {
    for (ClusterNode node : cluster.all()) {
      byHost.put(node.host(), trackerOf(node));
      node.setObserver(this);
    }
    cluster.tap(responses);
  }

  public CutHistory cuts() {
    return cuts;
  }

  public ReadChecks reads() {
    return reads;
  }

  /** The model of a partition that exists. */
  CommittedLog committed(String topic, int partition) {
    return modelOf(new LogId(topic, partition, image().topics().getTopic(topic).id())).committed;
  }

  private PartitionModel modelOf(LogId id) {
    PartitionModel partitionModel = partitionModels.get(id);
    if (partitionModel == null) {
      TopicLink link = linkOf(id.topic());
      if (source != null && link.isMirror()) {
        LogId original = new LogId(id.topic(), id.partition(), link.origins().get(0));
        partitionModel = new PartitionModel(id, source.modelOf(original), violations);
      } else {
        partitionModel = new PartitionModel(id, violations, clocks);
        transactions.onNewLog(partitionModel.committed);
      }
      partitionModels.put(id, partitionModel);
    }
    return partitionModel;
  }

  private boolean hasModel(String topic) {
    return !topic.equals(SWAPPED_TOPIC) && !promoted.contains(topic);
  }

  /** Declares that a mirror is about to be promoted. */
  public void expectPromotion(String topic) {
    promoted.add(topic);
    mirrorsOf(topic).forEach(one -> Objects.requireNonNull(one.mirror).beforePromotion());
    nodes
        .values()
        .forEach(node -> node.replicas.removeIf(one -> one.log.id().topic().equals(topic)));
  }

  private Stream<PartitionModel> mirrorsOf(String topic) {
    return partitionModels.values().stream()
        .filter(one -> one.mirror != null && one.id.topic().equals(topic));
  }

  private boolean isExplainedByPromotion(ReplicaDifference difference, NodeInsight insight) {
    PartitionReplica replica = insight.replica(difference.topic(), difference.partition());
    boolean isOwnRecord =
        replica != null
            && replica.log().epochs().epochForOffset(difference.offset())
                >= replica.link().firstEpoch();
    return promoted.contains(difference.topic())
        && !isOwnRecord
        && mirrorsOf(difference.topic())
            .filter(one -> one.id.partition() == difference.partition())
            .anyMatch(one -> Objects.requireNonNull(one.mirror).mayDifferAt(difference.offset()));
  }

  /** Whether compaction may remove the marker of the transaction that has this offset. */
  public boolean hasExpiredMarker(String topic, int partition, long offset) {
    return committed(topic, partition).hasExpiredMarker(offset);
  }

  public TopicLink linkOf(String topic) {
    return LinkConfig.ofTopic(image(), topic);
  }

  /** Whether a fault has forged a record of the topic, here or at its source. */
  public boolean isForged(String topic) {
    return forgedTopics.contains(topic) || (source != null && source.isForged(topic));
  }

  /** Whether a forgery or a missed tombstone or marker leaves the topic's contents unknown. */
  public boolean mayDiffer(String topic) {
    return isForged(topic)
        || partitionModels.values().stream()
            .anyMatch(one -> one.id.topic().equals(topic) && one.isUnpredictable());
  }

  /** Reports the start offset of each leader epoch of the partition to {@code history}. */
  public void reportEpochs(String topic, int partition, PartitionHistory history) {
    histories.put(topic + "-" + partition, history);
  }

  /** Only for a topic that is never recreated. */
  LeaderTerms termsOf(String topic, int partition) {
    return terms.computeIfAbsent(topic + "-" + partition, name -> new LeaderTerms());
  }

  void onEpochStart(ReplicaTracker leader, int nodeId, int leaderEpoch, long startOffset) {
    LogId id = leader.log.id();
    requireUnavoidable(id, leader.model.onLeader(leaderEpoch, leader.log));
    termsOf(id.topic(), id.partition()).add(nodeId, leaderEpoch, startOffset, violations.nowMs());
    PartitionHistory history = histories.get(id.dirName());
    if (history != null) {
      history.epochStarts(nodeId, leaderEpoch, startOffset, violations.nowMs());
    }
  }

  /**
   * Reports a violation if an election lost records that some replica still has, unless an unclean
   * election was allowed.
   */
  private void requireUnavoidable(LogId id, List<CommittedBatch> lost) {
    if (lost.isEmpty() || metadata.allowsUncleanElection(id) || electedByOperator.contains(id)) {
      return;
    }
    CommittedBatch first = lost.get(lost.size() - 1);
    if (survey()
        .replicas(id.topic(), id.partition())
        .anyMatch(one -> CommittedLog.has(one.log, first))) {
      violations.add(
          Invariant.LEADER_COMPLETENESS,
          "%s: the new leader lacks %s, which another replica has"
              .formatted(id, CommittedBatch.describe(first.batch)));
    }
  }

  /**
   * Declares that no more faults will hit the running processes, except those of {@code suspects}.
   * Fencing any of the others is then a violation, unless an operator shuts it down.
   */
  public void expectNoFencingExcept(List<Integer> suspects) {
    Map<Integer, NodeInsight> running = new HashMap<>();
    nodes.forEach(
        (id, tracker) -> running.put(id, suspects.contains(id) ? null : tracker.node.insight()));
    metadata.setHealthy(id ->
        running.get(id) != null
            && !mayBeFenced.contains(id)
            && !Objects.requireNonNull(nodes.get(id)).node.isShuttingDown()
            && running.get(id).equals(Objects.requireNonNull(nodes.get(id)).node.insight()));
  }

  @Override
  public void allowFencing(ClusterNode node) {
    mayBeFenced.add(node.id());
  }

  /** Declares that an operator requests an unclean election. */
  public void expectUncleanElection(LogId id) {
    electedByOperator.add(id);
  }

  private NodeTracker trackerOf(ClusterNode node) {
    return nodes.computeIfAbsent(node.id(), id -> new NodeTracker(node));
  }

  @Override
  public void afterData(ClusterNode node) {
    NodeInsight insight = node.insight();
    if (insight != null) {
      if (node.machine().clock().isFarAhead()) { // such a clock excuses no deletion
        clocks.onBrokerFarAhead(violations.nowMs());
      } else {
        clocks.observe(node.machine().clock().wallMs(), violations.nowMs());
      }
      trackerOf(node).check(insight);
      responses.checkResponses(node.host());
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a node keeps its image object until a batch commits
  public void afterControl(ClusterNode node) {
    if (!node.isBroker() && !node.machine().clock().isFarAhead()) {
      clocks.observeVoter(node.machine().clock().wallMs(), violations.nowMs());
    }
    NodeInsight insight = node.insight();
    if (insight != null && lastImages.put(node.id(), insight.committed()) != insight.committed()) {
      metadata.onImage(insight.committed());
    }
  }

  @Override
  public void beforeProcessEnd(ClusterNode node, boolean losesPower) {
    NodeTracker tracker = trackerOf(node);
    responses.forget(node.host());
    for (ReplicaTracker one : tracker.replicas) {
      one.model.closedEndOffsets.put(node.id(), one.log.logEndOffset());
      PartitionRegistration state = metadata.partition(one.log.id());
      if (state != null && CommittedMetadata.contains(state.replicas, node.id())) {
        recovered.onEnd(node, one, losesPower); // otherwise the restart sets the log aside
      }
    }
    tracker.replicas.clear();
    metadataLogs.forget(node.id());
    if (node.isVoter()) {
      voters.onEnd(node);
    }
  }

  @Override
  public void afterStop(ClusterNode node) {
    beforeProcessEnd(node, false);
  }

  @Override
  public void beforeDamage(ClusterNode node, String dirName) {
    Predicate<LogId> damaged = id -> id.dirName().equals(dirName);
    recovered.onDiskLost(node.id(), damaged);
    partitionModels.keySet().stream().filter(damaged).forEach(id -> rememberTails(node, id));
  }

  @Override
  public List<PartitionRegistration> states(LogId id) {
    return metadata.states(id);
  }

  @Override
  public void afterPowerLoss(ClusterNode node) {
    recovered.onPowerLoss(node.id());
    voters.afterPowerLoss(node);
  }

  @Override
  public void beforeDiskLoss(ClusterNode node) {
    recovered.onDiskLost(node.id(), id -> true);
    metadataLogs.forget(node.id());
    partitionModels.keySet().forEach(id -> rememberTails(node, id));
  }

  /** Remembers a replica's lost tail entries before they are deleted together with the replica. */
  private void rememberTails(ClusterNode node, LogId id) {
    try {
      for (Directory logDir : node.logDirectories()) {
        deletedTails.addAll(LostRecords.listed(id, node.id(), logDir));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Compares the newly committed records across all nodes. Call periodically. */
  public void compareLogs() {
    for (NodeTracker node : nodes.values()) {
      NodeInsight insight = node.node.insight();
      if (insight != null) {
        try {
          compareLogs(node, insight);
        } catch (IOException e) {
          // An unreadable disk is read again next time.
        }
      }
    }
  }

  /** The highest purge mark that any replica of the partition has had on its disk. */
  long purgedEndOffset(LogId id) {
    for (NodeTracker node : nodes.values()) {
      try {
        ReplicaTracker replica = node.find(id);
        long logEndOffset = replica == null ? 0 : replica.log.logEndOffset();
        long endOffset =
            ManifestFile.read(node.node.directoryOf(id.dirName())).purged().endOffset();
        // The mark of a damaged manifest is unknown.
        purgedEndOffsets.merge(
            id, endOffset == Long.MAX_VALUE ? logEndOffset : endOffset, Math::max);
      } catch (IOException e) {
        // The disk is failing; an earlier call may have seen the mark.
      }
    }
    return purgedEndOffsets.getOrDefault(id, 0L);
  }

  /**
   * Checks the whole logs of in-sync replicas. Unless {@code ofAll} is set, checks only compacted
   * and transactional logs.
   */
  public void checkWholeLogs(boolean ofAll) {
    for (NodeTracker node : nodes.values()) {
      for (ReplicaTracker one : node.replicas) {
        PartitionRegistration state = metadata.partition(one.log.id());
        CommittedLog model = one.model.committed;
        if (one.serves()
            && !one.model.isUnpredictable()
            && !(one.model.mirror != null && one.model.mayLoseRecords() && !ofAll)
            && state != null
            && Replicas.contains(state.isr, node.node.id())
            && (ofAll || model.isCompacted() || !model.spans().isEmpty())) {
          one.contents.checkAll(one.replica.highWatermark());
        }
      }
    }
  }

  /**
   * No CRC covers a base offset, so a comparison may find the batch missing rather than damaged.
   */
  @Override
  public void beforeRot(ClusterNode node, String dirName, long offset) {
    rotten.add(new Rot(node.id(), dirName, offset));
  }

  private record Rot(int nodeId, String dirName, long offset) {}

  /** Declares that a fault may change the value of this record in one replica. */
  public void expectForgery(LogId id, long offset) {
    modelOf(id).committed.allowForgery(offset);
    forgedTopics.add(id.topic());
  }

  private void compareLogs(NodeTracker node, NodeInsight insight) throws IOException {
    for (ReplicaDifference one : insight.differences()) {
      if (one.state() != ReplicaDifference.State.UNREADABLE
          && !rotten.contains(
              new Rot(one.brokerId(), one.topic() + "-" + one.partition(), one.offset()))
          && !mayDiffer(one.topic())
          && !isExplainedByPromotion(one, insight)) {
        violations.add(
            Invariant.NO_DIFFERENCE, one.topic() + "-" + one.partition() + ": " + one.describe());
      }
    }
    for (ReplicaTracker one : node.replicas) {
      one.contents.checkNew(one.replica.highWatermark());
      if (one.model.mirror == null) {
        one.model.committed.onCompactionHorizon(
            one.log.manifest().loaded().compaction().mark().horizon());
      }
    }
    Directory logDir = node.node.metadataLogDir();
    if (logDir.exists(METADATA)) {
      metadataLogs.check(node.node, logDir.directory(METADATA), insight.committed().offset() + 1);
    }
  }

  /** The newest committed metadata on any node. */
  public MetadataImage image() {
    return metadata.newest();
  }

  /** Describes the partitions that are not fully in sync, for messages. */
  public List<String> notInSync() {
    return metadata.notInSync();
  }

  /** Describes the partitions with a replica whose log directory the metadata lists as failed. */
  public List<String> inOfflineDirectories() {
    return metadata.inOfflineDirectories();
  }

  public ReplicaSurvey survey() {
    return new ReplicaSurvey(this::replicas, this::purgedEndOffset, metadata, violations);
  }

  private Stream<ReplicaTracker> replicas() {
    return nodes.values().stream().flatMap(node -> node.replicas.stream());
  }

  /** Collects the recorded losses of a partition: lost tails, and records that faults destroyed. */
  public LostRecords lost(String topic, int partition) throws IOException {
    LostRecords lost = new LostRecords(topic, partition);
    for (NodeTracker node : nodes.values()) {
      for (Directory logDir : node.node.logDirectories()) {
        lost.read(node.node.id(), logDir);
      }
    }
    partitionModels.keySet().stream()
        .filter(id -> id.topic().equals(topic) && id.partition() == partition)
        .forEach(id -> recovered.lost(id).forEach(lost::add));
    deletedTails.forEach(lost::add);
    return lost;
  }

  @Override
  public boolean isFullyInSync() {
    return metadata.notInSync().isEmpty()
        && nodes.values().stream().allMatch(node -> node.node.isReady());
  }

  @Override
  public long highestOffset() {
    return metadata.newest().offset();
  }

  @Override
  public long lowestOffsetExcept(ClusterNode node) {
    long lowest = Long.MAX_VALUE;
    for (NodeTracker other : nodes.values()) {
      if (other.node != node) {
        NodeInsight insight = other.node.insight();
        lowest = Math.min(lowest, insight == null ? -1 : insight.committed().offset());
      }
    }
    return lowest;
  }

  @Override
  public int leader(String topic, int partition) {
    PartitionRegistration state = state(topic, partition);
    return state == null ? -1 : state.leader;
  }

  @Override
  public List<Integer> assigned(String topic, int partition) {
    PartitionRegistration state = state(topic, partition);
    return state == null ? List.of() : Replicas.toList(state.replicas);
  }

  @Override
  public List<Integer> isr(String topic, int partition) {
    PartitionRegistration state = state(topic, partition);
    return state == null ? List.of() : Replicas.toList(state.isr);
  }

  private @Nullable PartitionRegistration state(String topic, int partition) {
    TopicImage found = metadata.newest().topics().getTopic(topic);
    return found == null ? null : found.partitions().get(partition);
  }

  // --- change notifications ---

  void violation(Invariant invariant, String problem) {
    violations.add(invariant, problem);
  }

  /** Called when a leader's high watermark has moved. */
  void onHighWatermark(ReplicaTracker leader, int nodeId, long highWatermark) {
    if (leader.model.advance(nodeId, leader, highWatermark)) {
      cuts.onCommitted(leader.model.id, highWatermark);
      completeness.check(leader.model, Invariant.HIGH_WATERMARK_COUNTS_ALL);
    }
  }

  /** Called when a log was opened or truncated. */
  void onOpenedOrTruncated(ReplicaTracker replica) {
    completeness.check(replica.model, null);
  }

  private void onPartition(LogId id, PartitionRegistration registration) {
    if (!hasModel(id.topic())) {
      return;
    }
    if (registration.hasLeader()
        && registration.leaderRecoveryState == LeaderRecoveryState.RECOVERING) {
      modelOf(id).onUncleanElection(registration.leaderEpoch);
    }
    completeness.check(modelOf(id), null);
    for (NodeTracker node : nodes.values()) {
      if (!CommittedMetadata.contains(registration.replicas, node.node.id())) {
        ReplicaTracker leaving = node.find(id);
        if (leaving != null) {
          leaving.isMovedAway = true;
          recovered.onMovedAway(node.node.id(), leaving);
        }
        recovered.onMovedAway(node.node.id(), id);
        rememberTails(node.node, id);
      }
    }
  }

  private @Nullable ReplicaTracker replicaOn(int nodeId, LogId id) {
    NodeTracker node = nodes.get(nodeId);
    return node == null ? null : node.find(id);
  }

  /** Called when a node becomes able to respond as the leader. */
  void onServing(ReplicaTracker leader, int nodeId) {
    for (NodeTracker other : nodes.values()) {
      ReplicaTracker replica = other.node.id() == nodeId ? null : other.findByName(leader.model.id);
      NodeInsight insight = other.node.insight();
      if (replica != null
          && insight != null
          && replica.replica.leader() != null
          && insight.mayServe()) {
        violations.add(
            Invariant.ONE_LEADER,
            "%s: node %d starts serving in leader epoch %d while node %d serves in epoch %d"
                .formatted(
                    leader.model.id,
                    nodeId,
                    leader.leaderEpoch(),
                    other.node.id(),
                    replica.leaderEpoch()));
      }
    }
  }
}
