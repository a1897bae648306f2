package dev.tidemark.sim.check;

import dev.tidemark.compare.ReplicaDifference;
import dev.tidemark.env.Directory;
import dev.tidemark.log.EpochStart;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.PurgeMark;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.NodeWatch;
import dev.tidemark.sim.fault.Committed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Looks into all brokers after each of their events. What it compares is what has changed since, so
 * that an event costs a few comparisons for each replica on its node.
 */
public final class ClusterChecks implements NodeWatch, Committed {
  /**
   * Faults go beyond what this topic promises: it may lose what was committed, but not silently.
   */
  public static final String LOOSE_TOPIC = "froth";

  private static final String METADATA = "__cluster_metadata-0";

  private final Violations violations;
  private final CommittedMetadata metadata;
  private final Completeness completeness;
  private final ReadChecks reads;
  private final TransactionHistory transactions;
  private final Map<LogId, PartitionTruth> truths = new HashMap<>();
  private final Map<Integer, NodeTrack> nodes = new TreeMap<>();
  private final Map<String, PartitionHistory> histories = new HashMap<>();
  private final RecoveredLogs recovered;
  private final Map<LogId, MatchingLogs> logs = new HashMap<>();
  private final MatchingLogs metadataLogs;
  private final VoterDisks voters;
  private final Map<LogId, Long> purgedEndOffsets = new HashMap<>();
  private final Set<String> forgedTopics = new HashSet<>();
  private final List<LostTailEntry> goneTails = new ArrayList<>();

  /** Checks that have seen nothing yet. */
  public ClusterChecks(Violations violations, TransactionHistory transactions) {
    this.transactions = transactions;
    this.violations = violations;
    this.metadata = new CommittedMetadata(violations, this::onPartition);
    this.reads = new ReadChecks(violations);
    this.completeness = new Completeness(metadata, violations, this::replicaOn);
    this.recovered = new RecoveredLogs(violations);
    this.voters = new VoterDisks(violations);
    this.metadataLogs = new MatchingLogs(METADATA, Invariant.METADATA_MATCHING, violations);
  }

  /** The replicas of a node, in the order in which it tells them. */
  private final class NodeTrack {
    private final ClusterNode node;
    private final List<ReplicaTrack> replicas = new ArrayList<>();
    private int next;
    private boolean mayServe;

    NodeTrack(ClusterNode node) {
      this.node = node;
    }

    void look(NodeInsight insight) {
      next = 0;
      mayServe = insight.mayServe();
      insight.forEachReplica(this::look);
      if (next < replicas.size()) {
        List<ReplicaTrack> closed = replicas.subList(next, replicas.size());
        closed.forEach(one -> recovered.onClosed(node.id(), one));
        closed.clear();
      }
    }

    private void look(HostedReplica replica) {

      if (next == replicas.size() || replicas.get(next).replica != replica) {
        ReplicaTrack found = find(replica.log().id());
        if (found == null || found.replica != replica) {
          found =
              new ReplicaTrack(
                  replica, truth(replica.log().id()), transactions.modelOf(replica.log().id()));
          forgetLog(node.id(), found.log.id());
          found.truth.closedEndOffsets.remove(node.id());
          recovered.onOpened(node, found.log, isCompacted(found.log.id()));
        } else {
          replicas.remove(found);
        }
        replicas.add(next, found);
      }
      replicas.get(next++).look(ClusterChecks.this, node.id(), mayServe);
    }

    /** Clients address a partition by name, also across a deletion of its topic. */
    @Nullable ReplicaTrack findByName(LogId id) {
      return replicas.stream()
          .filter(one -> one.log.id().folderName().equals(id.folderName()))
          .findFirst()
          .orElse(null);
    }

    @Nullable ReplicaTrack find(LogId id) {
      for (ReplicaTrack one : replicas) {
        if (one.log.id().equals(id)) {
          return one;
        }
      }
      return null;
    }
  }

  public ReadChecks reads() {
    return reads;
  }

  private PartitionTruth truth(LogId id) {
    return truths.computeIfAbsent(id, PartitionTruth::new);
  }

  /** From now on {@code history} hears where each leader epoch of the partition starts. */
  public void reportEpochs(String topic, int partition, PartitionHistory history) {
    histories.put(topic + "-" + partition, history);
  }

  void onEpochStart(LogId id, int nodeId, int leaderEpoch, long startOffset) {
    NodeInsight insight = Objects.requireNonNull(nodes.get(nodeId)).node.insight();
    if (leaderEpoch > 0
        && insight != null
        && CommitConfig.of(insight.applied(id), id.topic()).isQuorum()) {
      truth(id).markers.add(new EpochStart(leaderEpoch, startOffset));
    }
    PartitionHistory history = histories.get(id.folderName());
    if (history != null) {
      history.epochStarts(nodeId, leaderEpoch, startOffset);
    }
  }

  private NodeTrack track(ClusterNode node) {
    return nodes.computeIfAbsent(node.id(), id -> new NodeTrack(node));
  }

  @Override
  public void afterData(ClusterNode node) {
    NodeInsight insight = node.insight();
    if (insight != null) {
      track(node).look(insight);
    }
  }

  @Override
  public void afterControl(ClusterNode node) {
    NodeInsight insight = node.insight();
    if (insight != null) {
      metadata.onImage(insight.committed());
    }
  }

  @Override
  public void beforeEnd(ClusterNode node, boolean losesPower) {
    NodeTrack track = track(node);
    recovered.onEnd(node.id(), losesPower);
    for (ReplicaTrack one : track.replicas) {
      one.truth.closedEndOffsets.put(node.id(), one.log.logEndOffset());
      PartitionRegistration state = metadata.partition(one.log.id());
      if (state != null && CommittedMetadata.contains(state.replicas, node.id())) {
        recovered.onEnd(node, one, losesPower); // of others the next run sets the log aside
      }
    }
    track.replicas.clear();
    metadataLogs.forget(node.id());
    if (node.isVoter()) {
      voters.onEnd(node);
    }
  }

  @Override
  public void afterStop(ClusterNode node) {
    beforeEnd(node, false);
  }

  @Override
  public void beforeDamage(ClusterNode node, String folderName) {
    Predicate<LogId> damaged = id -> id.folderName().equals(folderName);
    recovered.onDiskLost(node.id(), damaged);
    truths.keySet().stream().filter(damaged).forEach(id -> rememberTails(node, id));
  }

  @Override
  public List<PartitionRegistration> states(LogId id) {
    return metadata.states(id);
  }

  @Override
  public void afterPowerLoss(ClusterNode node) {
    voters.afterPowerLoss(node);
  }

  private void forgetLog(int nodeId, LogId id) {
    MatchingLogs known = logs.get(id);
    if (known != null) {
      known.forget(nodeId);
    }
  }

  @Override
  public void beforeEmptied(ClusterNode node) {
    recovered.onDiskLost(node.id(), id -> true);
    metadataLogs.forget(node.id());
    truths.keySet().forEach(id -> rememberTails(node, id));
  }

  /** Lost tails go with their replica. */
  private void rememberTails(ClusterNode node, LogId id) {
    try {
      for (Directory logDir : node.logDirectories()) {
        goneTails.addAll(LostRecords.listed(id, node.id(), logDir));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Compares what has been committed since between all nodes. To be called now and then. */
  public void compareLogs() {
    for (NodeTrack node : nodes.values()) {
      NodeInsight insight = node.node.insight();
      if (insight != null) {
        try {
          compareLogs(node, insight);
        } catch (IOException e) {
          // A disk that cannot be read now is read the next time.
        }
      }
    }
  }

  /** The highest purge mark that any replica of the partition has had on its disk. */
  long purgedEndOffset(LogId id) {
    for (NodeTrack node : nodes.values()) {
      try {
        ReplicaTrack replica = node.find(id);
        long logEndOffset = replica == null ? 0 : replica.log.logEndOffset();
        long endOffset =
            PurgeMark.read(node.node.directoryOf(id.folderName()), logEndOffset).endOffset();
        purgedEndOffsets.merge(id, endOffset, Math::max);
      } catch (IOException e) {
        // The disk fails now; an earlier look may have seen the mark.
      }
    }
    return purgedEndOffsets.getOrDefault(id, 0L);
  }

  private boolean isCompacted(LogId id) {
    return id.topic().equals(KeyHistory.TOPIC) || transactions.isCompacted(id);
  }

  /** A fault may have made a replica of this topic differ. */
  public void expectDifferences(String topic) {
    forgedTopics.add(topic);
  }

  private void compareLogs(NodeTrack node, NodeInsight insight) throws IOException {
    for (ReplicaDifference one : insight.differences()) {
      if (one.state() != ReplicaDifference.State.UNREADABLE
          && !forgedTopics.contains(one.topic())) {
        violations.add(
            Invariant.NO_DIFFERENCE, one.topic() + "-" + one.partition() + ": " + one.describe());
      }
    }
    for (ReplicaTrack one : node.replicas) {
      if (!one.truth.isPromised() || isCompacted(one.log.id())) {
        continue;
      }
      logs.computeIfAbsent(
              one.log.id(),
              key -> new MatchingLogs(key.toString(), Invariant.LOG_MATCHING, violations))
          .look(
              node.node,
              one.log.folder(),
              one.replica.highWatermark(),
              one.log.settings().syncBeforeAck());
    }
    Directory folder = node.node.folder();
    if (folder.exists(METADATA)) {
      metadataLogs.look(
          node.node, folder.directory(METADATA), insight.committed().offset() + 1, false);
    }
  }

  MetadataImage image() {
    return metadata.newest();
  }

  /** What is not whole, for messages; empty if all is. */
  public List<String> notInSync() {
    return metadata.notInSync();
  }

  /** Partitions without an in-sync or eligible replica, of which two logs have diverged. */
  public List<LogId> offlineAndDiverged() {
    return metadata.withoutEligibleReplica().stream().filter(this::hasDiverged).toList();
  }

  private boolean hasDiverged(LogId id) {
    List<PartitionLog> logs = replicas(id.topic(), id.partition()).map(one -> one.log).toList();
    for (PartitionLog one : logs) {
      long last = one.logEndOffset() - 1;
      for (PartitionLog other : logs) {
        if (last >= Math.max(one.logStartOffset(), other.logStartOffset())
            && last < other.logEndOffset()
            && one.epochForOffset(last) != other.epochForOffset(last)) {
          return true;
        }
      }
    }
    return false;
  }

  /** The latest first offset that a replica of a partition has. */
  public long startOffset(String topic, int partition) {
    return replicas(topic, partition)
        .mapToLong(replica -> replica.log.logStartOffset())
        .max()
        .orElse(0);
  }

  /** The highest log end offset among the replicas of a partition. */
  public long endOffset(String topic, int partition) {
    return replicas(topic, partition)
        .mapToLong(replica -> replica.log.logEndOffset())
        .max()
        .orElse(0);
  }

  /** The lowest log start offset among the replicas of a partition. */
  public long lowestStartOffset(String topic, int partition) {
    return replicas(topic, partition)
        .mapToLong(replica -> replica.log.logStartOffset())
        .min()
        .orElse(0);
  }

  /** Whether each replica of each partition knows that all of it is committed. */
  public boolean isKnownToBeCommitted() {
    return nodes.values().stream()
        .flatMap(node -> node.replicas.stream())
        .allMatch(one -> one.replica.highWatermark() == one.log.logEndOffset());
  }

  /** The replicas in the topics of transactions whose last stable offset is not the log's end. */
  public List<String> unstable() {
    return Stream.concat(
            IntStream.range(0, TransactionHistory.PARTITIONS)
                .boxed()
                .flatMap(i -> replicas(TransactionHistory.TOPIC, i)),
            replicas(Topic.GROUP_METADATA_TOPIC_NAME, 0))
        .filter(
            one -> one.log.lastStableOffset(one.replica.highWatermark()) < one.log.logEndOffset())
        .map(
            one ->
                one.log.id()
                    + " from offset "
                    + one.log.lastStableOffset(one.replica.highWatermark()))
        .toList();
  }

  /** To be called when all replicas of a partition have the same log. */
  public void compareProducers(String topic, int partition, Predicate<Long> producerIds) {
    Map<List<String>, Integer> known = new LinkedHashMap<>();
    for (NodeTrack node : nodes.values()) {
      for (ReplicaTrack one : node.replicas) {
        if (one.log.id().topic().equals(topic) && one.log.id().partition() == partition) {
          known.putIfAbsent(producers(one.log, producerIds), node.node.id());
        }
      }
    }
    if (known.size() > 1) {
      violations.add(
          Invariant.SAME_PRODUCERS, "%s-%d: by node %s".formatted(topic, partition, known));
    }
  }

  private static List<String> producers(PartitionLog log, Predicate<Long> producerIds) {
    return log.producers().entries().stream()
        .filter(one -> producerIds.test(one.producerId()))
        .map(one -> one.producerId() + "/" + one.epoch() + " to " + one.lastSequence())
        .sorted()
        .toList();
  }

  private Stream<ReplicaTrack> replicas(String topic, int partition) {
    return nodes.values().stream()
        .flatMap(node -> node.replicas.stream())
        .filter(one -> one.log.id().topic().equals(topic))
        .filter(one -> one.log.id().partition() == partition);
  }

  /** Where the records of a partition are that only a leader had, as far as is told anywhere. */
  public LostRecords lost(String topic, int partition) throws IOException {
    LostRecords lost = new LostRecords(topic, partition);
    for (NodeTrack node : nodes.values()) {
      for (Directory logDir : node.node.logDirectories()) {
        lost.read(node.node.id(), logDir);
      }
    }
    truths.keySet().stream()
        .filter(id -> id.topic().equals(topic) && id.partition() == partition)
        .forEach(id -> recovered.lost(id).forEach(lost::add));
    goneTails.forEach(lost::add);
    return lost;
  }

  @Override
  public boolean isWhole() {
    return metadata.notInSync().isEmpty()
        && nodes.values().stream().allMatch(node -> node.node.isReady());
  }

  @Override
  public long newest() {
    return metadata.newest().offset();
  }

  @Override
  public long everywhereBut(ClusterNode node) {
    long least = Long.MAX_VALUE;
    for (NodeTrack other : nodes.values()) {
      if (other.node != node) {
        NodeInsight insight = other.node.insight();
        least = Math.min(least, insight == null ? -1 : insight.committed().offset());
      }
    }
    return least;
  }

  @Override
  public int leader(String topic, int partition) {
    PartitionRegistration state = state(topic, partition);
    return state == null ? -1 : state.leader;
  }

  /** The nodes that are to have replicas of a partition. */
  public List<Integer> assigned(String topic, int partition) {
    PartitionRegistration state = state(topic, partition);
    return state == null ? List.of() : Replicas.toList(state.replicas);
  }

  private @Nullable PartitionRegistration state(String topic, int partition) {
    TopicImage found = metadata.newest().topics().getTopic(topic);
    return found == null ? null : found.partitions().get(partition);
  }

  // --- what has changed ---

  void violation(Invariant invariant, String what) {
    violations.add(invariant, what);
  }

  /** A leader's high watermark has moved. */
  void onHighWatermark(ReplicaTrack leader, int nodeId, long highWatermark) {
    if (leader.truth.advance(nodeId, leader.leaderEpoch(), highWatermark, leader.log)) {
      reads.onCommitted(leader.log, highWatermark);
      completeness.check(leader.truth, Invariant.HIGH_WATERMARK_COUNTS_ALL);
    }
  }

  /** A log was opened or truncated. */
  void onShorter(ReplicaTrack replica) {
    completeness.check(replica.truth, null);
  }

  private void onPartition(LogId id, PartitionRegistration now) {
    completeness.check(truth(id), null);
    for (NodeTrack node : nodes.values()) {
      if (!CommittedMetadata.contains(now.replicas, node.node.id())) {
        ReplicaTrack leaving = node.find(id);
        if (leaving != null) {
          leaving.isMovedAway = true;
          recovered.onMovedAway(node.node.id(), leaving);
        }
        recovered.onMovedAway(node.node.id(), id);
        rememberTails(node.node, id);
      }
    }
  }

  private @Nullable ReplicaTrack replicaOn(int nodeId, LogId id) {
    NodeTrack node = nodes.get(nodeId);
    return node == null ? null : node.find(id);
  }

  /** A node may answer as leader from now on. */
  void onServing(ReplicaTrack leader, int nodeId) {
    for (NodeTrack other : nodes.values()) {
      ReplicaTrack replica = other.node.id() == nodeId ? null : other.findByName(leader.truth.id);
      NodeInsight insight = other.node.insight();
      if (replica != null
          && insight != null
          && replica.replica.leader() != null
          && insight.mayServe()) {
        violations.add(
            Invariant.ONE_LEADER,
            "%s: node %d begins to answer in leader epoch %d while node %d does in epoch %d"
                .formatted(
                    leader.truth.id,
                    nodeId,
                    leader.leaderEpoch(),
                    other.node.id(),
                    replica.leaderEpoch()));
      }
    }
  }
}
