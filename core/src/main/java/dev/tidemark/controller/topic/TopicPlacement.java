package dev.tidemark.controller.topic;

import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.env.Randomness;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.DefaultReplicationFactor;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.RejectedException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.placement.ClusterDescriber;
import org.apache.kafka.metadata.placement.PartitionAssignment;
import org.apache.kafka.metadata.placement.PlacementSpec;
import org.apache.kafka.metadata.placement.StripedReplicaPlacer;
import org.apache.kafka.metadata.placement.UsableBroker;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Chooses brokers and log directories for new partitions, and builds their records. */
public final class TopicPlacement {

  private final DirectoryLoads loads = new DirectoryLoads();
  private final Randomness randomness;
  private final int defaultPartitions;
  private final OptionalInt defaultReplicationFactor;
  private final Map<String, String> properties;

  public TopicPlacement(Randomness randomness, ControllerConfig config) {
    this.randomness = randomness;
    this.properties = config.properties();
    this.defaultPartitions = config.numPartitions();
    this.defaultReplicationFactor = config.defaultReplicationFactor();
  }

  /** Call before placing the partitions of a decision, or of several that share a batch. */
  public void startDecision() {
    loads.startDecision();
  }

  public void onMetadataUpdate(MetadataDelta delta) {
    loads.onMetadataUpdate(delta);
  }

  int defaultPartitions() {
    return defaultPartitions;
  }

  int defaultReplicationFactor(MetadataImage image) {
    return defaultReplicationFactor.orElse(DefaultReplicationFactor.of(image));
  }

  /** Warns if a new topic's default replication factor was lowered for lack of brokers. */
  void onDefaultUsed(MetadataImage image, String topic, int replicas) {
    if (defaultReplicationFactor.isEmpty()) {
      DefaultReplicationFactor.warnIfLowered(image, topic, replicas, properties);
    }
  }

  /**
   * Replicas for {@code count} partitions starting at {@code firstPartition}, each with the leader
   * first.
   */
  List<List<Integer>> place(
      MetadataImage image, int firstPartition, int count, int replicationFactor) {
    try {
      return new StripedReplicaPlacer(new Random(randomness.nextLong()))
              .place(
                  new PlacementSpec(firstPartition, count, (short) replicationFactor),
                  new Brokers(candidates(image, replicationFactor)))
              .assignments()
              .stream()
              .map(PartitionAssignment::replicas)
              .toList();
    } catch (InvalidReplicationFactorException e) {
      throw new RejectedException(
          Errors.INVALID_REPLICATION_FACTOR, String.valueOf(e.getMessage()));
    }
  }

  /** The brokers by id, without retired ones, and without cordoned ones unless they are needed. */
  private static List<BrokerRegistration> candidates(MetadataImage image, int replicationFactor) {
    List<BrokerRegistration> all = MoveKeys.brokersInUse(image);
    List<BrokerRegistration> open =
        all.stream().filter(broker -> !CordonedBrokers.contains(image, broker.id())).toList();
    return open.size() >= replicationFactor && open.stream().anyMatch(TopicPlacement::isAlive)
        ? open
        : all;
  }

  /** Chooses the broker's log directory for a new replica. */
  Uuid chooseLogDir(BrokerRegistration broker) {
    return loads.choose(broker.directories());
  }

  /** Checks a manual assignment. */
  static void check(MetadataImage image, int partition, List<Integer> replicas) {
    if (replicas.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "The manual assignment of partition %d lists no replica.".formatted(partition));
    }
    List<Integer> seen = new ArrayList<>();
    for (Integer replica : replicas) {
      if (seen.contains(replica)) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual assignment of partition %d lists broker %d twice."
                .formatted(partition, replica));
      }
      if (image.cluster().broker(replica) == null) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual assignment of partition %d lists broker %d, but no such broker is registered."
                .formatted(partition, replica));
      }
      seen.add(replica);
    }
  }

  /**
   * The record of a new partition, led by its first replica that is neither fenced nor shutting
   * down.
   */
  ApiMessageAndVersion partitionRecord(
      MetadataImage image, Uuid topicId, int partition, List<Integer> replicas, int leaderEpoch) {
    ClusterImage cluster = image.cluster();
    List<Integer> alive = replicas.stream().filter(id -> isAlive(cluster.broker(id))).toList();
    if (alive.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "All brokers of partition %d, %s, are fenced: start one of them."
              .formatted(partition, replicas));
    }
    List<Uuid> directories = replicas.stream().map(id -> chooseLogDir(cluster.broker(id))).toList();
    PartitionRecord record =
        new PartitionRecord()
            .setTopicId(topicId)
            .setPartitionId(partition)
            .setReplicas(replicas)
            .setIsr(alive)
            .setRemovingReplicas(List.of())
            .setAddingReplicas(List.of())
            .setLeader(alive.get(0))
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED.value())
            .setLeaderEpoch(leaderEpoch)
            .setPartitionEpoch(0)
            .setDirectories(directories);
    return new ApiMessageAndVersion(
        record, image.features().metadataVersionOrThrow().partitionRecordVersion());
  }

  private static boolean isAlive(BrokerRegistration broker) {
    return !broker.fenced() && !broker.inControlledShutdown();
  }

  /** Describes the brokers to Kafka's replica placer, sorted by id. */
  private record Brokers(List<BrokerRegistration> brokers) implements ClusterDescriber {
    @Override
    public Iterator<UsableBroker> usableBrokers() {
      return brokers.stream()
          .map(broker ->
              new UsableBroker(
                  broker.id(), broker.rack(), broker.fenced() || broker.inControlledShutdown()))
          .iterator();
    }

    @Override
    public Uuid defaultDir(int brokerId) {
      return org.apache.kafka.common.DirectoryId.UNASSIGNED;
    }
  }
}
