package dev.tidemark.controller.topic;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Decides AlterPartitionReassignments (KIP-455). A partition keeps its old replicas until all
 * target replicas are in sync; a leader that is being removed steps down first. A request that
 * changes or cancels an ongoing reassignment starts from the original replicas. A replica that was
 * being added and is not in the new target is dropped at once or, if it leads, after stepping down.
 * Kafka's throttles are topic configs, and are not changed here.
 *
 * <p>An operator who changes the number of replicas has chosen it, so the topic stops following the
 * default. The healer's growth is told apart by {@link PrivateField#DEFAULT_GROWTH}.
 */
public final class PartitionReassignment {
  private final MetadataDraft draft;
  private final TopicPlacement placement;
  private final boolean mayResize;
  private final boolean isGrowth;
  private final Set<Uuid> resizedTopics = new HashSet<>();

  private PartitionReassignment(
      MetadataDraft draft, TopicPlacement placement, boolean mayResize, boolean isGrowth) {
    this.draft = draft;
    this.placement = placement;
    this.mayResize = mayResize;
    this.isGrowth = isGrowth;
  }

  public static Decision<AlterPartitionReassignmentsResponseData> decide(
      MetadataImage image,
      ElectionContext context,
      TopicPlacement placement,
      AlterPartitionReassignmentsRequestData request) {
    MetadataDraft draft = context.draft(image);
    boolean mayResize = request.allowReplicationFactorChange();
    PartitionReassignment reassignment =
        new PartitionReassignment(
            draft, placement, mayResize, PrivateField.DEFAULT_GROWTH.isIn(request));
    AlterPartitionReassignmentsResponseData response =
        new AlterPartitionReassignmentsResponseData()
            .setAllowReplicationFactorChange(mayResize)
            .setErrorMessage(null);
    for (ReassignableTopic topic : request.topics()) {
      ReassignableTopicResponse result = new ReassignableTopicResponse().setName(topic.name());
      for (ReassignablePartition partition : topic.partitions()) {
        ReassignablePartitionResponse one =
            new ReassignablePartitionResponse()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorMessage(null);
        try {
          reassignment.reassign(topic.name(), partition);
        } catch (RejectedException e) {
          one.setErrorCode(e.error().code()).setErrorMessage(e.message());
        }
        result.partitions().add(one);
      }
      response.responses().add(result);
    }
    // Brokers of release 0.4.0 understand only a number.
    long rate =
        ClusterFeatures.hasCurrentFormat(image)
            ? MoveKeys.HEALING_RATE
            : PrivateField.DEFAULT_GROWTH.longIn(request, 0);
    if (reassignment.isGrowth
        && rate != 0
        && !reassignment.resizedTopics.isEmpty()
        && !MoveKeys.hasThrottle(image)) {
      reassignment.add(MoveKeys.throttleRecord(rate));
    }
    return draft.decision(response);
  }

  private void add(ApiMessageAndVersion record) {
    draft.add(record.message(), record.version());
  }

  private void reassign(String topicName, ReassignablePartition requested) {
    TopicImage topic = draft.image().topics().getTopic(topicName);
    PartitionRegistration state =
        topic == null ? null : topic.partitions().get(requested.partitionIndex());
    String name = topicName + "-" + requested.partitionIndex();
    if (topic == null || state == null) {
      throw new RejectedException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "There is no partition " + name + ".");
    }
    if (draft.isAtLimit()) {
      throw new RejectedException(
          Errors.POLICY_VIOLATION,
          "A request may reassign up to %d partitions; send several requests."
              .formatted(MetadataDraft.MAX_CHANGES));
    }
    List<Integer> replicas = Replicas.toList(state.replicas);
    List<Integer> originals = without(replicas, Replicas.toList(state.addingReplicas));
    List<Integer> target = requested.replicas();
    if (target == null) {
      if (!isReassigning(state)) {
        throw new RejectedException(
            Errors.NO_REASSIGNMENT_IN_PROGRESS, name + " is not being reassigned.");
      }
      target = originals;
    } else {
      checkTarget(name, target, originals);
    }
    if (isGrowth
        && !Topic.isInternal(topicName)
        && !DefaultReplicaMarks.contains(draft.image(), topic.id())) {
      throw new RejectedException(
          Errors.INVALID_REPLICATION_FACTOR,
          "An operator has chosen the replication factor of " + topicName + " meanwhile.");
    }
    move(new PartitionKey(topic.id(), requested.partitionIndex()), name, state, originals, target);
    boolean resizes =
        requested.replicas() != null
            && target.size() != state.replicas.length - state.removingReplicas.length;
    if (resizes && resizedTopics.add(topic.id()) && !isGrowth) {
      DefaultReplicaMarks.set(draft.image(), topic.id(), DefaultReplicaMarks.NONE)
          .forEach(this::add);
    }
  }

  static boolean isReassigning(PartitionRegistration state) {
    return state.addingReplicas.length > 0 || state.removingReplicas.length > 0;
  }

  private void move(
      PartitionKey key,
      String name,
      PartitionRegistration state,
      List<Integer> originals,
      List<Integer> target) {
    List<Integer> adding = without(target, originals);
    List<Integer> removing = new ArrayList<>(without(originals, target));
    boolean leaderIsDropped =
        state.hasLeader() && !target.contains(state.leader) && !originals.contains(state.leader);
    if (leaderIsDropped) {
      removing.add(state.leader);
    }
    List<Integer> replicas = new ArrayList<>(target);
    replicas.addAll(removing);
    PartitionChange change = draft.change(key);
    checkQuorumFits(name, change, originals, target);
    checkCopiesRemain(name, change, replicas);
    for (int added : adding) {
      if (!change.replicas().contains(added)) {
        change.setDirectory(added, placement.chooseLogDir(draft.registered(added)));
      }
    }
    change.setReplicas(replicas, adding, removing);
  }

  private static void checkQuorumFits(
      String name, PartitionChange partition, List<Integer> originals, List<Integer> target) {
    int needed = Math.min(partition.effectiveMinIsr() + partition.commitSlack(), originals.size());
    if (partition.commitSlack() > 0 && target.size() < needed) {
      throw new RejectedException(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "%s uses quorum commit and needs %d replicas, not %d: assign more, or switch the topic to the ISR rule first."
              .formatted(name, needed, target.size()));
    }
  }

  /**
   * Rejects a change that would leave too few complete copies. A replica that was being added may
   * hold committed records that too few other replicas have.
   */
  private static void checkCopiesRemain(
      String name, PartitionChange partition, List<Integer> remaining) {
    List<Integer> complete = new ArrayList<>(partition.isr());
    complete.addAll(partition.elr());
    int slack = partition.commitSlack(); // this many members may lack a committed record
    List<Integer> dropped =
        without(complete.size() <= slack ? partition.replicas() : complete, remaining);
    if (!dropped.isEmpty()
        && complete.size() - dropped.size() - slack < partition.effectiveMinIsr()) {
      throw new RejectedException(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "Removing the replicas %s would leave %s with fewer complete copies than its min ISR of %d: wait until more of %s are in sync."
              .formatted(dropped, name, partition.effectiveMinIsr(), remaining));
    }
  }

  private void checkTarget(String name, List<Integer> target, List<Integer> originals) {
    if (target.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_REPLICA_ASSIGNMENT, name + " cannot be left without replicas.");
    }
    Set<Integer> seen = new HashSet<>();
    for (int broker : target) {
      if (!seen.add(broker)) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "Broker %d appears twice in the assignment of %s.".formatted(broker, name));
      }
      if (draft.broker(broker) == null) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "There is no broker %d, so %s cannot be assigned to it.".formatted(broker, name));
      }
    }
    if (!mayResize && target.size() != originals.size()) {
      throw new RejectedException(
          Errors.INVALID_REPLICATION_FACTOR,
          "%s has %d replicas; the request assigns %d, but does not allow changing the replication factor."
              .formatted(name, originals.size(), target.size()));
    }
  }

  private static List<Integer> without(List<Integer> list, List<Integer> removed) {
    return list.stream().filter(one -> !removed.contains(one)).toList();
  }
}
