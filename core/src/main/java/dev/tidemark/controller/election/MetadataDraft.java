package dev.tidemark.controller.election;

import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReplicaReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.jspecify.annotations.Nullable;

/**
 * The committed metadata plus the changes of the decision in progress, so that each step of a
 * decision sees the earlier steps (KAFKA-13173: brokers whose sessions expire together are fenced
 * one after the other).
 */
public final class MetadataDraft {
  /** The most partitions that one batch can change; well below the batch size limit. */
  public static final int MAX_CHANGES = 10_000;

  private final MetadataImage image;
  private final ElectionContext context;
  private final boolean isElrEnabled;
  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final Map<Integer, Optional<BrokerRegistration>> brokers = new HashMap<>();
  private final Set<Integer> stopped = new HashSet<>();
  private final TreeMap<PartitionKey, PartitionChange> changes = new TreeMap<>();
  private final List<PartitionKey> uncounted = new ArrayList<>();
  private final Set<PartitionKey> counted = new HashSet<>();
  private final Map<Uuid, TopicPolicy> policies = new HashMap<>();

  private record TopicPolicy(
      int minInsyncReplicas, boolean allowsUncleanElection, int commitSlack) {}

  MetadataDraft(MetadataImage image, ElectionContext context) {
    this.image = image;
    this.context = context;
    this.isElrEnabled = PartitionPolicy.isElrEnabled(image);
  }

  public MetadataImage image() {
    return image;
  }

  public PartitionIndex index() {
    return context.index();
  }

  public boolean isElrEnabled() {
    return isElrEnabled;
  }

  public MetadataVersion version() {
    return image.features().metadataVersionOrThrow();
  }

  public void add(ApiMessage record, short version) {
    records.add(new ApiMessageAndVersion(record, version));
  }

  /** The broker's registration in this draft; null if it has none. */
  public @Nullable BrokerRegistration broker(int brokerId) {
    Optional<BrokerRegistration> changed = brokers.get(brokerId);
    return changed == null ? image.cluster().broker(brokerId) : changed.orElse(null);
  }

  /** Like {@link #broker}, for a broker that must be registered. */
  public BrokerRegistration registered(int brokerId) {
    BrokerRegistration broker = broker(brokerId);
    if (broker == null) {
      throw new IllegalStateException("Broker " + brokerId + " is not registered");
    }
    return broker;
  }

  /** Changes the draft only; the caller must also add the broker's record. */
  public void setBroker(int brokerId, @Nullable BrokerRegistration broker) {
    brokers.put(brokerId, Optional.ofNullable(broker));
  }

  /** Records that the broker is proven to have stopped serving. */
  public void markStopped(int brokerId) {
    stopped.add(brokerId);
  }

  /** The committed state of the partition, or null. */
  public @Nullable PartitionRegistration committed(PartitionKey key) {
    TopicImage topic = image.topics().getTopic(key.topicId());
    return topic == null ? null : topic.partitions().get(key.partition());
  }

  /** The pending change of an existing partition, created on first use. */
  public PartitionChange change(PartitionKey key) {
    uncounted.add(key);
    PartitionChange known = changes.get(key);
    if (known != null) {
      return known;
    }
    PartitionChange change = new PartitionChange(existing(key), new Facts(key));
    changes.put(key, change);
    return change;
  }

  /** Whether the broker is in the partition's ISR in this draft. */
  public boolean isInSync(PartitionKey key, int brokerId) {
    PartitionChange change = changes.get(key);
    return change == null
        ? Replicas.contains(existing(key).isr, brokerId)
        : change.isr().contains(brokerId);
  }

  /** Whether the broker is in the partition's ELR in this draft. */
  public boolean isEligible(PartitionKey key, int brokerId) {
    PartitionChange change = changes.get(key);
    return change == null
        ? Replicas.contains(existing(key).elr, brokerId)
        : change.elr().contains(brokerId);
  }

  /** Whether the broker is the last known leader of a leaderless partition in this draft. */
  public boolean isLastLeader(PartitionKey key, int brokerId) {
    PartitionChange change = changes.get(key);
    return change == null
        ? Replicas.contains(existing(key).lastKnownElr, brokerId)
        : change.isLastLeader(brokerId);
  }

  /** The partition's leader in this draft; -1 for none. */
  public int leader(PartitionKey key) {
    PartitionChange change = changes.get(key);
    return change == null ? existing(key).leader : change.leader();
  }

  private PartitionRegistration existing(PartitionKey key) {
    PartitionRegistration state = committed(key);
    if (state == null) {
      throw new IllegalStateException("There is no partition " + key);
    }
    return state;
  }

  /**
   * True when no more partitions should be changed in this batch. Partitions that stay as they are
   * do not count: the next batch would start with the same ones, and the decision would never end.
   */
  public boolean isFull() {
    if (changes.size() < context.batchPartitions()) {
      return false;
    }
    uncounted.stream()
        .filter(key -> requireNonNull(changes.get(key)).record(key).isPresent())
        .forEach(counted::add);
    uncounted.clear();
    return counted.size() >= context.batchPartitions();
  }

  public Set<PartitionKey> changedPartitions() {
    return changes.keySet();
  }

  /** True when a decision that cannot be split must reject further partitions. */
  public boolean isAtLimit() {
    return changes.size() >= MAX_CHANGES;
  }

  /** All records of this draft, with the partition changes last. */
  public List<ApiMessageAndVersion> records() {
    List<ApiMessageAndVersion> all = new ArrayList<>(records);
    short version = version().partitionChangeRecordVersion();
    changes.forEach((key, change) -> {
      Optional<PartitionChangeRecord> record = change.record(key);
      int added = change.leaderEpoch() - existing(key).leaderEpoch;
      record.ifPresent(one ->
          all.add(
              added == (change.startsEpoch() ? 1 : 0)
                  ? new ApiMessageAndVersion(one, version)
                  : withLeaderEpoch(key, one, change.leaderEpoch())));
    });
    return all;
  }

  /** A change record can only add 1 to the leader epoch, so this replaces the whole partition. */
  private ApiMessageAndVersion withLeaderEpoch(
      PartitionKey key, PartitionChangeRecord change, int leaderEpoch) {
    ImageWriterOptions options =
        new ImageWriterOptions.Builder(version())
            .setEligibleLeaderReplicasEnabled(isElrEnabled)
            .build();
    ApiMessageAndVersion whole =
        existing(key).merge(change).toRecord(key.topicId(), key.partition(), options);
    ((PartitionRecord) whole.message()).setLeaderEpoch(leaderEpoch);
    return whole;
  }

  public <T> Decision<T> decision(T response) {
    return new Decision<>(records(), response);
  }

  private TopicPolicy policy(Uuid topicId) {
    return policies.computeIfAbsent(
        topicId,
        id -> {
          TopicImage topic = image.topics().getTopic(id);
          String name = topic == null ? "" : topic.name();
          PartitionPolicy policy = context.policy();
          return new TopicPolicy(
              policy.minInsyncReplicas(image, name),
              policy.allowsUncleanElection(image, name),
              CommitConfig.of(image, name).slack());
        });
  }

  /** Gives a {@link PartitionChange} access to the state of this draft. */
  private final class Facts implements PartitionChange.Facts {
    private final PartitionKey key;

    Facts(PartitionKey key) {
      this.key = key;
    }

    @Override
    public boolean isActive(int brokerId, Uuid directory) {
      BrokerRegistration broker = broker(brokerId);
      return broker != null
          && !broker.fenced()
          && !broker.inControlledShutdown()
          && isOnline(broker, directory);
    }

    @Override
    public boolean mayServe(int brokerId) {
      // Ignores failed log directories: a replica that is moving to one still serves from its old
      // directory.
      BrokerRegistration committed = image.cluster().broker(brokerId);
      return committed != null
          && !committed.fenced()
          && !stopped.contains(brokerId)
          && !context.liveness().isLocal(brokerId);
    }

    /**
     * A standalone node's directories always count as online, since the node handles their failures
     * itself.
     */
    private boolean isOnline(BrokerRegistration broker, Uuid directory) {
      return context.liveness().isLocal(broker.id()) || broker.hasOnlineDir(directory);
    }

    @Override
    public @Nullable ReplicaReport report(int brokerId) {
      BrokerRegistration broker = broker(brokerId);
      return broker == null ? null : context.reports().of(broker, key, existing(key).leaderEpoch);
    }

    @Override
    public boolean isRecovering(int brokerId) {
      BrokerRegistration broker = broker(brokerId);
      return broker != null && broker.fenced() && context.liveness().isRecovering(brokerId);
    }

    @Override
    public boolean isHeld() {
      return context.handovers().isHeld(key, stopped);
    }

    @Override
    public int minInsyncReplicas() {
      return policy(key.topicId()).minInsyncReplicas();
    }

    @Override
    public int commitSlack() {
      return policy(key.topicId()).commitSlack();
    }

    @Override
    public boolean awaitsLateReports() {
      return context.lateReports().awaits(key);
    }

    @Override
    public boolean isElrEnabled() {
      return isElrEnabled;
    }

    @Override
    public boolean allowsUncleanElection() {
      return policy(key.topicId()).allowsUncleanElection();
    }
  }
}
