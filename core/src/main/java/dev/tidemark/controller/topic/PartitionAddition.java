package dev.tidemark.controller.topic;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.SchemasTopic;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Decides CreatePartitions. The partition count can only grow. */
public final class PartitionAddition {
  private final TopicPlacement placement;

  public PartitionAddition(TopicPlacement placement) {
    this.placement = placement;
  }

  public Decision<CreatePartitionsResponseData> decide(
      MetadataImage image, CreatePartitionsRequestData request) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    CreatePartitionsResponseData response = new CreatePartitionsResponseData();
    Set<String> seen = new HashSet<>();
    Set<String> duplicates = new HashSet<>();
    request.topics().forEach(topic -> markSeen(topic.name(), seen, duplicates));
    boolean tooMany = additional(image, request) > TopicCreation.MAX_PARTITIONS_PER_REQUEST;
    Set<String> handled = new HashSet<>();
    for (CreatePartitionsTopic topic : request.topics()) {
      if (!handled.add(topic.name())) {
        continue;
      }
      CreatePartitionsTopicResult result = new CreatePartitionsTopicResult().setName(topic.name());
      try {
        if (duplicates.contains(topic.name())) {
          throw new RejectedException(Errors.INVALID_REQUEST, "Duplicate topic name.");
        }
        if (tooMany) {
          throw new RejectedException(
              Errors.POLICY_VIOLATION,
              "A request may add up to %d partitions; send several requests."
                  .formatted(TopicCreation.MAX_PARTITIONS_PER_REQUEST));
        }
        records.addAll(add(image, topic));
      } catch (RejectedException e) {
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
      response.results().add(result);
    }
    return request.validateOnly() ? Decision.of(response) : new Decision<>(records, response);
  }

  /** The partitions that the whole request would add. */
  private static long additional(MetadataImage image, CreatePartitionsRequestData request) {
    long sum = 0;
    for (CreatePartitionsTopic requested : request.topics()) {
      TopicImage topic = image.topics().getTopic(requested.name());
      if (topic != null) {
        sum += Math.max(0, requested.count() - topic.partitions().size());
      }
    }
    return sum;
  }

  private static void markSeen(String name, Set<String> seen, Set<String> duplicates) {
    if (!seen.add(name)) {
      duplicates.add(name);
    }
  }

  private List<ApiMessageAndVersion> add(MetadataImage image, CreatePartitionsTopic requested) {
    TopicImage topic = image.topics().getTopic(requested.name());
    if (topic == null) {
      throw new RejectedException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "There is no topic with the name '" + requested.name() + "'.");
    }
    if (Topic.isInternal(topic.name())) {
      throw new RejectedException(
          Errors.INVALID_PARTITIONS,
          "Coordinators find their state by this topic's partition count, so it cannot change. Reassign its partitions to spread the load.");
    }
    if (SchemasTopic.isManaged(image, topic.name())) {
      throw new RejectedException(
          Errors.INVALID_PARTITIONS,
          "The schema registry keeps its schemas in one partition, so this topic cannot have more.");
    }
    int present = topic.partitions().size();
    int additional = requested.count() - present;
    if (additional <= 0) {
      throw new RejectedException(
          Errors.INVALID_PARTITIONS,
          "Topic '%s' has %d partitions, so it cannot be set to %d: the count can only grow."
              .formatted(requested.name(), present, requested.count()));
    }
    List<List<Integer>> replicas = replicas(image, topic, requested, additional);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    int leaderEpoch = LinkConfig.ofTopic(image, topic.name()).firstEpoch();
    for (int i = 0; i < additional; i++) {
      records.add(
          placement.partitionRecord(image, topic.id(), present + i, replicas.get(i), leaderEpoch));
    }
    return records;
  }

  private List<List<Integer>> replicas(
      MetadataImage image, TopicImage topic, CreatePartitionsTopic requested, int additional) {
    int present = topic.partitions().size();
    // A partition that is being moved has its old and its new replicas.
    PartitionRegistration sample = topic.partitions().values().iterator().next();
    int factor = sample.replicas.length - sample.removingReplicas.length;
    if (requested.assignments() == null) {
      return placement.place(image, present, additional, factor);
    }
    if (requested.assignments().size() != additional) {
      throw new RejectedException(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "%d partitions are to be added, but %d assignments were given."
              .formatted(additional, requested.assignments().size()));
    }
    List<List<Integer>> replicas = new ArrayList<>();
    for (CreatePartitionsAssignment assignment : requested.assignments()) {
      TopicPlacement.check(image, present + replicas.size(), assignment.brokerIds());
      if (assignment.brokerIds().size() != factor) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "Partition %d is given %d replicas, but the topic has %d."
                .formatted(present + replicas.size(), assignment.brokerIds().size(), factor));
      }
      replicas.add(assignment.brokerIds());
    }
    return replicas;
  }
}
