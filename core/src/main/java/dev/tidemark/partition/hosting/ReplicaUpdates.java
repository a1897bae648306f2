package dev.tidemark.partition.hosting;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.metadata.EffectiveTopicConfig;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Applies committed assignments, roles and topic configs to one shard's replicas.
 *
 * <p>A change that removes a replica or affects a leader is applied immediately, because the broker
 * then reports this metadata offset as applied. Followers switch to a new leader, or become the
 * leader, a limited number per event. To the rest of the protocol, that delay looks like metadata
 * arriving late. A Produce request ends the delay for its partitions, since clients may already
 * have the new leader from another broker.
 */
final class ReplicaUpdates {
  /** Role changes of followers per event. */
  private static final int SLICE = 64;

  private final Shard shard;
  private final Partitions partitions;
  private final TopicConfigs topicConfigs;
  private final ReplicaRoles roles;
  private final ReplicaWithdrawals withdrawals;
  private final ReplicaDeletion deletion;
  private final Set<HostedReplica> deferred = new LinkedHashSet<>();
  private int leftInSlice;

  ReplicaUpdates(
      Shard shard,
      Partitions partitions,
      TopicConfigs topicConfigs,
      ReplicaRoles roles,
      ReplicaWithdrawals withdrawals,
      ReplicaDeletion deletion) {
    this.shard = shard;
    this.partitions = partitions;
    this.topicConfigs = topicConfigs;
    this.roles = roles;
    this.withdrawals = withdrawals;
    this.deletion = deletion;
    partitions.setDeferredRoles(this::applyForRequest);
  }

  /** Deletions come first, because a recreated topic reuses its directory names. */
  void applyTopics(MetadataImage image, TopicsDelta delta) {
    leftInSlice = SLICE;
    TopicsImage before = delta.image();
    List<Uuid> deleted = delta.deletedTopicIds().stream().sorted().toList();
    deleted.forEach(id -> deletion.deleteTopic(id, before.getTopic(id)));
    deletion.deleteLostTails(deleted);
    delta.changedTopics().values().stream()
        .sorted(Comparator.comparing(TopicDelta::name))
        .forEach(topic -> applyTopic(image, topic));
  }

  private void applyTopic(MetadataImage image, TopicDelta topic) {
    new TreeMap<>(topic.partitionChanges())
        .forEach((index, partition) ->
            applyPartition(image, new LogId(topic.name(), index, topic.id()), partition));
  }

  /**
   * Applies the metadata changes since {@code before}, which arrived while the logs were being
   * opened.
   */
  void catchUp(MetadataImage before, MetadataImage current) {
    if (current.provenance().equals(before.provenance())) {
      return;
    }
    leftInSlice = Integer.MAX_VALUE; // nothing is served yet
    List<Uuid> deleted = new ArrayList<>();
    for (TopicImage topic : new TreeMap<>(before.topics().topicsByName()).values()) {
      if (current.topics().getTopic(topic.id()) == null) {
        deletion.deleteTopic(topic.id(), topic);
        deleted.add(topic.id());
      }
    }
    deletion.deleteLostTails(deleted);
    for (TopicImage topic : new TreeMap<>(current.topics().topicsByName()).values()) {
      new TreeMap<>(topic.partitions())
          .forEach((index, state) ->
              applyPartition(current, new LogId(topic.name(), index, topic.id()), state));
    }
    partitions.forEachReplica(replica -> applyConfigs(current, replica));
  }

  private void applyPartition(MetadataImage image, LogId id, PartitionRegistration state) {
    if (!partitions.owns(id)) {
      return;
    }
    if (!roles.isAssigned(state)) {
      deletion.deleteUnassigned(id);
      return;
    }
    withdrawals.onPartitionChanged(id);
    if (partitions.isOffline(id)) {
      return;
    }
    HostedReplica replica = partitions.replica(id.topicId(), id.partition());
    if (replica != null) {
      applyRole(replica, state);
    } else {
      LogConfig config = topicConfigs.of(image, id.topic()).log();
      partitions.addPending(new AssignedLog(id, roles.directory(state), config));
    }
  }

  private void applyRole(HostedReplica replica, PartitionRegistration state) {
    // Some changes cannot wait: an election needs the reports of leaderless replicas, and the
    // coordinators check their role in internal topics immediately.
    boolean mayWait =
        replica.role() instanceof PartitionFollower
            && state.hasLeader()
            && !Topic.isInternal(replica.log().id().topic());
    if (!mayWait || leftInSlice-- > 0) {
      roles.apply(replica);
      return;
    }
    if (deferred.isEmpty()) {
      shard.execute(this::applySlice);
    }
    deferred.add(replica);
  }

  private void applySlice() {
    for (int i = 0; i < SLICE && !deferred.isEmpty(); i++) {
      applyIfDeferred(deferred.iterator().next());
    }
    if (!deferred.isEmpty()) {
      shard.execute(this::applySlice);
    }
  }

  /**
   * Rethrows an exception in its own event. The request's handler would swallow it, although the
   * replica may be left without a role.
   */
  private void applyForRequest(HostedReplica replica) {
    Failures.escalate(() -> applyIfDeferred(replica), shard::execute);
  }

  private void applyIfDeferred(HostedReplica replica) {
    // A replica without a role was deleted or went offline.
    if (deferred.remove(replica) && replica.role() != null) {
      roles.apply(replica);
    }
  }

  void stop() {
    deferred.clear();
  }

  void applyConfigs(MetadataImage image, TopicConfigs.Changed changed) {
    if (changed.all()) {
      partitions.forEachReplica(partition -> applyConfigs(image, partition));
    } else {
      for (String topic : changed.topics()) {
        partitions.forEachOf(topic, partition -> applyConfigs(image, partition));
      }
    }
  }

  private void applyConfigs(MetadataImage image, HostedReplica partition) {
    EffectiveTopicConfig config = topicConfigs.of(image, partition.log().id().topic());
    PartitionReplica role = partition.role();
    if (role != null) {
      role.updateConfig(config.log());
    }
    if (role instanceof PartitionLeader leader) {
      leader.onMinInSyncReplicas(config.minInsyncReplicas());
    } else if (role != null && roles.isLed(partition.log().id())) {
      // It will become leader once its truncation ends, and must then use the new min ISR.
      roles.apply(partition);
    }
  }
}
