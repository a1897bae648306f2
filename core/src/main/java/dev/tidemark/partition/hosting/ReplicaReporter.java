package dev.tidemark.partition.hosting;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.ReplicaReport;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@link ReplicaReport}s for this broker's heartbeats. The controller uses them to
 * choose a leader under quorum commit, or when ISR and ELR are empty. Owned by the data shard.
 */
public final class ReplicaReporter implements MetadataListener {
  private final HostedLogs logs;
  private final Partitions partitions;
  private final Runnable heartbeat;

  /** Replicas whose report the controller needed at the last check. */
  private final Set<LogId> awaited =
      new TreeSet<>(Comparator.comparing(LogId::topicId).thenComparingInt(LogId::partition));

  /**
   * Must be created after the logs are open. {@code heartbeat} sends a heartbeat in a later event.
   */
  public ReplicaReporter(
      HostedLogs logs, Partitions partitions, MetadataImage image, Runnable heartbeat) {
    this.logs = logs;
    this.partitions = partitions;
    this.heartbeat = heartbeat;
    for (TopicImage topic : image.topics().topicsById().values()) {
      track(topic.name(), topic.id(), topic.partitions());
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (delta.topicsDelta() == null) {
      return;
    }
    boolean isAwaited = false;
    for (TopicDelta topic : delta.topicsDelta().changedTopics().values()) {
      isAwaited |= track(topic.name(), topic.id(), topic.partitionChanges());
    }
    if (isAwaited) {
      heartbeat.run();
    }
  }

  private boolean track(String topic, Uuid topicId, Map<Integer, PartitionRegistration> states) {
    boolean any = false;
    for (Map.Entry<Integer, PartitionRegistration> entry : states.entrySet()) {
      LogId id = new LogId(topic, entry.getKey(), topicId);
      if (partitions.owns(id) && needsReport(id, entry.getValue())) {
        awaited.add(id);
        any = true;
      }
    }
    return any;
  }

  private boolean needsReport(LogId id, @Nullable PartitionRegistration state) {
    if (state == null || state.replicas.length == 1 || !logs.roles().isAssigned(state)) {
      return false;
    }
    CommitConfig commit = logs.roles().commitConfig(id);
    return state.hasLeader()
        ? commit.draining() && logs.roles().isLed(id)
        : commit.isQuorum() || state.isr.length == 0;
  }

  public List<ReplicaReport> reports() {
    awaited.removeIf(id -> !needsReport(id, logs.roles().state(id)));
    return Stream.concat(awaited.stream(), partitions.offline().stream())
        .distinct()
        .filter(logs.roles()::isReplicated)
        .map(this::report)
        .toList();
  }

  private ReplicaReport report(LogId id) {
    PartitionRegistration state = requireNonNull(logs.roles().state(id));
    int leaderEpoch = state.leaderEpoch;
    PartitionReplica replica = partitions.role(id.topicId(), id.partition());
    if (replica == null) {
      ReplicaReport.Status status =
          logs.isDamaged(id) ? ReplicaReport.Status.LOST : ReplicaReport.Status.UNAVAILABLE;
      long highWatermark =
          logs.logDirs().stream()
              .mapToLong(logDir -> logDir.checkpointedHighWatermark(id))
              .max()
              .orElse(0);
      return new ReplicaReport(
          id.topicId(), id.partition(), leaderEpoch, status, 0, 0, highWatermark, List.of());
    }
    boolean differs = replica.marks().differs();
    boolean isDrained = replica instanceof PartitionLeader leader && leader.isReadyForIsrRule();
    ReplicaReport.Status open =
        replica.log().failure() == null && !differs
            ? ReplicaReport.Status.ONLINE
            : ReplicaReport.Status.READ_ONLY;
    // A replica that differs and has left ISR and ELR reports only its committed records, so that
    // its uncommitted tail cannot win it an election.
    boolean isWithdrawn = differs && !logs.roles().isElectable(state);
    long endOffset = isWithdrawn ? replica.highWatermark() : replica.log().logEndOffset();
    return new ReplicaReport(
        id.topicId(),
        id.partition(),
        // Reports the role's epoch rather than the metadata's: during a planned handover the role
        // is one epoch behind, and its log is still growing.
        replica.leaderEpoch(),
        isDrained ? ReplicaReport.Status.DRAINED : open,
        replica.log().logStartOffset(),
        endOffset,
        replica.highWatermark(),
        replica.log().epochs().epochStarts().stream()
            .filter(one -> one.startOffset() < endOffset)
            .toList());
  }
}
