package dev.tidemark.controller;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionChange;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.protocol.field.ElectionTargetField;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Decides ElectLeaders (KIP-460). A preferred election moves leadership to the preferred replica.
 * An unclean election picks a replica that may lack records, if no eligible one is available. While
 * the old leader may still serve, the partition stays leaderless, and the requested election takes
 * place once that leader has stopped.
 */
final class LeaderElection {
  private final ElectionContext context;
  private final ElectionType type;

  /** The only candidate of an unclean election; negative for any. */
  private final int target;

  private final ArrayDeque<PendingElection> pending = new ArrayDeque<>();
  private final ElectLeadersResponseData response = new ElectLeadersResponseData();

  private final Map<PartitionKey, PartitionResult> moving = new TreeMap<>();

  /**
   * The result of the elections.
   *
   * @param moving the partitions that wait for their old leader to stop, with their entries in the
   *     response
   */
  record Outcome(
      ElectionType type,
      ElectLeadersResponseData response,
      Map<PartitionKey, PartitionResult> moving) {}

  /**
   * A partition to elect. If {@code isNamed}, the request names it, so the response always includes
   * it.
   */
  private record PendingElection(ReplicaElectionResult result, int partition, boolean isNamed) {}

  private LeaderElection(ElectionContext context, ElectionType type, int target) {
    this.target = target;
    this.context = context;
    this.type = type;
  }

  static Decision<Outcome> decide(
      MetadataImage image, ElectionContext context, ElectLeadersRequestData request) {
    LeaderElection election =
        new LeaderElection(context, type(request.electionType()), ElectionTargetField.get(request));
    if (request.topicPartitions() == null) {
      election.enqueueAll(image);
    } else {
      for (TopicPartitions topic : request.topicPartitions()) {
        election.enqueue(topic.topic(), topic.partitions(), true);
      }
    }
    return election.elect(image);
  }

  private static ElectionType type(byte code) {
    try {
      return ElectionType.valueOf(code);
    } catch (IllegalArgumentException e) {
      throw new InvalidRequestException(
          "There is no election type " + code + "; 0 is preferred, 1 is unclean");
    }
  }

  /**
   * Adds all partitions. As in Kafka, the response omits those that need no election, but not their
   * topics.
   */
  private void enqueueAll(MetadataImage image) {
    for (TopicImage topic : new TreeMap<>(image.topics().topicsByName()).values()) {
      List<Integer> needed = new ArrayList<>();
      topic
          .partitions()
          .forEach((index, partition) -> {
            if (isNeeded(partition)) {
              needed.add(index);
            }
          });
      Collections.sort(needed);
      enqueue(topic.name(), needed, false);
    }
  }

  private boolean isNeeded(PartitionRegistration partition) {
    return !(type == ElectionType.PREFERRED
        ? partition.hasPreferredLeader()
        : partition.hasLeader());
  }

  private void enqueue(String topic, Iterable<Integer> partitions, boolean isNamed) {
    ReplicaElectionResult result = new ReplicaElectionResult().setTopic(topic);
    response.replicaElectionResults().add(result);
    partitions.forEach(partition -> pending.add(new PendingElection(result, partition, isNamed)));
  }

  private Decision<Outcome> elect(MetadataImage image) {
    MetadataDraft draft = context.draft(image);
    while (!pending.isEmpty()) {
      if (draft.isFull()) {
        return Decision.first(draft.records(), this::elect);
      }
      PendingElection next = pending.remove();
      PartitionResult result =
          new PartitionResult().setPartitionId(next.partition).setErrorMessage(null);
      try {
        elect(draft, next.result.topic(), result);
      } catch (RejectedException e) {
        if (e.error() == Errors.ELECTION_NOT_NEEDED && !next.isNamed) {
          continue; // an earlier batch of this request made the election unnecessary
        }
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
      next.result.partitionResult().add(result);
    }
    return draft.decision(new Outcome(type, response, moving));
  }

  private void elect(MetadataDraft draft, String topicName, PartitionResult result) {
    int partition = result.partitionId();
    TopicImage topic = draft.image().topics().getTopic(topicName);
    PartitionRegistration found = topic == null ? null : topic.partitions().get(partition);
    if (topic == null || found == null) {
      throw new RejectedException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "There is no partition %s-%d.".formatted(topicName, partition));
    }
    boolean preferred = type == ElectionType.PREFERRED;
    if (!isNeeded(found)) {
      throw new RejectedException(
          Errors.ELECTION_NOT_NEEDED,
          "Broker %d already leads %s-%d.".formatted(found.leader, topicName, partition));
    }
    PartitionKey key = new PartitionKey(topic.id(), partition);
    PartitionChange change = draft.change(key);
    if (!preferred && target >= 0) {
      electTarget(change);
      return;
    }
    if (!(preferred ? change.electPreferred() : change.electUncleanly())) {
      throw new RejectedException(
          preferred ? Errors.PREFERRED_LEADER_NOT_AVAILABLE : Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
          "%s-%d: %s"
              .formatted(
                  topicName,
                  partition,
                  preferred ? notPreferredReason(draft, change) : noCandidateReason(change)));
    }
    if (!change.hasLeader()) {
      moving.put(key, result);
      if (!preferred) {
        context.handovers().requestUnclean(key);
      }
    }
  }

  private void electTarget(PartitionChange change) {
    if (!change.electUncleanly(target)) {
      throw new RejectedException(
          Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
          "Broker %d has no usable replica, or the old leader has not stopped yet. Retry, or choose another broker."
              .formatted(target));
    }
  }

  private static String noCandidateReason(PartitionChange change) {
    if (change.replicas().stream().anyMatch(change::isActive)) {
      return "no running broker has a usable log (%s). Start or repair one"
          .formatted(change.logs().describe());
    }
    return "none of its replicas, on brokers %s, is available. Start one of them"
        .formatted(change.replicas());
  }

  private static String notPreferredReason(MetadataDraft draft, PartitionChange change) {
    if (change.isr().isEmpty() || change.awaitsReports()) {
      return ElectionAlarms.offlineReason(change);
    }
    int preferred = change.replicas().get(0);
    if (change.isActive(preferred)) {
      return "broker %d, the preferred leader, is not in sync; the ISR is %s. Elect again once it has caught up"
          .formatted(preferred, change.isr());
    }
    BrokerRegistration broker = draft.image().cluster().broker(preferred);
    if (broker == null || broker.fenced()) {
      return "broker %d, the preferred leader, is down or fenced. Start it, or check its log if it is running, and elect again once it is in sync"
          .formatted(preferred);
    }
    if (broker.inControlledShutdown()) {
      return "broker %d, the preferred leader, is shutting down. Elect again once it is back and in sync"
          .formatted(preferred);
    }
    return "the partition's log directory on broker %d, the preferred leader, is offline. Repair its disk, and elect again once it is in sync"
        .formatted(preferred);
  }
}
