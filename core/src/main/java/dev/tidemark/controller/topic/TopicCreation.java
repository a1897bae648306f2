package dev.tidemark.controller.topic;

import dev.tidemark.controller.config.CommitConfigRules;
import dev.tidemark.controller.config.LinkConfigRules;
import dev.tidemark.controller.config.TierConfigRules;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.PartitionPolicy;
import dev.tidemark.env.Randomness;
import dev.tidemark.metadata.ConfigRules;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.DefaultReplicationFactor;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.metadata.SchemasTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Decides CreateTopics. Each topic succeeds or fails independently. */
public final class TopicCreation {
  /** Kafka's limit on the partitions that one request may create. */
  static final int MAX_PARTITIONS_PER_REQUEST = 10_000;

  private final Randomness randomness;
  private final TopicNames names;
  private final TopicPlacement placement;
  private final EffectiveConfigs configs;

  public TopicCreation(
      Randomness randomness, TopicNames names, TopicPlacement placement, EffectiveConfigs configs) {
    this.randomness = randomness;
    this.names = names;
    this.placement = placement;
    this.configs = configs;
  }

  public Decision<CreateTopicsResponseData> decide(
      MetadataImage image, CreateTopicsRequestData request) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    CreateTopicsResponseData response = new CreateTopicsResponseData();
    Set<String> seen = new HashSet<>();
    Set<String> duplicates = new HashSet<>();
    request.topics().forEach(topic -> markSeen(topic.name(), seen, duplicates));
    Map<String, String> unified = new HashMap<>();
    TopicHashes hashes = new TopicHashes(image, request);
    boolean tooMany = requestedPartitions(request) > MAX_PARTITIONS_PER_REQUEST;
    for (CreatableTopic topic : request.topics()) {
      if (response.topics().find(topic.name()) != null) {
        continue;
      }
      try {
        if (duplicates.contains(topic.name())) {
          throw new RejectedException(Errors.INVALID_REQUEST, "Duplicate topic name.");
        }
        if (tooMany) {
          throw new RejectedException(
              Errors.POLICY_VIOLATION,
              "A request may create up to %d partitions; send several requests."
                  .formatted(MAX_PARTITIONS_PER_REQUEST));
        }
        checkName(image, topic.name(), unified);
        hashes.check(topic.name());
        Created created = create(image, topic);
        names.onPlanned(topic.name());
        hashes.onCreated(topic.name());
        unified.put(Topic.unifyCollisionChars(topic.name()), topic.name());
        records.addAll(created.records);
        if (topic.replicationFactor() == -1
            && topic.assignments().isEmpty()
            && !request.validateOnly()) {
          placement.onDefaultUsed(image, topic.name(), created.replicationFactor);
        }
        response.topics().add(created.result(image, configs, topic));
      } catch (RejectedException e) {
        response.topics().add(errorResult(topic.name(), e));
      }
    }
    return request.validateOnly() ? Decision.of(response) : new Decision<>(records, response);
  }

  /** The partitions that the whole request would create. */
  private long requestedPartitions(CreateTopicsRequestData request) {
    long sum = 0;
    for (CreatableTopic topic : request.topics()) {
      if (!topic.assignments().isEmpty()) {
        sum += topic.assignments().size();
      } else {
        int requested = topic.numPartitions();
        sum += requested == -1 ? placement.defaultPartitions() : Math.max(requested, 0);
      }
    }
    return sum;
  }

  private static void markSeen(String name, Set<String> seen, Set<String> duplicates) {
    if (!seen.add(name)) {
      duplicates.add(name);
    }
  }

  private static CreatableTopicResult errorResult(String name, RejectedException e) {
    return new CreatableTopicResult()
        .setName(name)
        .setErrorCode(e.error().code())
        .setErrorMessage(e.message())
        .setNumPartitions(-1)
        .setReplicationFactor((short) -1);
  }

  private void checkName(MetadataImage image, String name, Map<String, String> unified) {
    if (name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST, "Creation of internal topic " + name + " is prohibited.");
    }
    try {
      Topic.validate(name);
    } catch (InvalidTopicException e) {
      throw new RejectedException(Errors.INVALID_TOPIC_EXCEPTION, String.valueOf(e.getMessage()));
    }
    if (image.topics().getTopic(name) != null) {
      throw new RejectedException(
          Errors.TOPIC_ALREADY_EXISTS, "Topic '" + name + "' already exists.");
    }
    String other = names.collisionOf(image, name);
    if (other == null) {
      other = unified.get(Topic.unifyCollisionChars(name));
    }
    if (other != null) {
      throw new RejectedException(
          Errors.INVALID_TOPIC_EXCEPTION,
          "Topic '%s' collides with existing topic '%s': names must differ in more than '.' and '_'."
              .formatted(name, other));
    }
  }

  private Created create(MetadataImage image, CreatableTopic topic) {
    Map<String, String> own = givenConfigs(topic);
    OptionalInt requestedMark = DefaultReplicaMarks.takeRequest(image, own);
    if (!own.isEmpty()) {
      ConfigRules.checkTopicValues(image, own);
    }
    List<List<Integer>> replicas =
        topic.assignments().isEmpty() ? automatic(image, topic) : manual(image, topic);
    new CommitConfigRules(image, new PartitionPolicy(configs))
        .onCreate(topic.name(), replicas.get(0).size(), own);
    new LinkConfigRules(image).onCreate(topic.name(), own);
    new TierConfigRules(image, configs).onCreate(topic.name(), own);
    Uuid topicId = freeId(image);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    records.add(
        new ApiMessageAndVersion(
            new TopicRecord().setName(topic.name()).setTopicId(topicId), (short) 0));
    own.forEach((key, value) -> records.add(config(topic.name(), key, value)));
    for (int partition = 0; partition < replicas.size(); partition++) {
      records.add(placement.partitionRecord(image, topicId, partition, replicas.get(partition), 0));
    }
    int mark =
        takesDefault(image, topic, own) ? DefaultReplicaMarks.DEFAULT : DefaultReplicaMarks.NONE;
    records.addAll(DefaultReplicaMarks.set(image, topicId, requestedMark.orElse(mark)));
    return new Created(topicId, replicas.size(), replicas.get(0).size(), own, records);
  }

  /**
   * The registry and the client library ask for three replicas, or as many as there are brokers,
   * whatever default.replication.factor is. No user has chosen that number either.
   */
  private static boolean takesDefault(
      MetadataImage image, CreatableTopic topic, Map<String, String> own) {
    if (topic.replicationFactor() == -1) {
      return topic.assignments().isEmpty();
    }
    return (topic.name().equals(ReplicaTargets.FENCES_TOPIC)
            || (topic.name().equals(SchemasTopic.NAME) && SchemasTopic.isManaged(own)))
        && topic.replicationFactor() >= DefaultReplicationFactor.of(image);
  }

  private Uuid freeId(MetadataImage image) {
    Uuid id = RandomIds.next(randomness);
    while (image.topics().getTopic(id) != null) {
      id = RandomIds.next(randomness);
    }
    return id;
  }

  private static Map<String, String> givenConfigs(CreatableTopic topic) {
    Map<String, String> own = new TreeMap<>();
    for (CreatableTopicConfig config : topic.configs()) {
      if (config.value() == null) {
        throw new RejectedException(
            Errors.INVALID_CONFIG, "Null value not supported for topic configs: " + config.name());
      }
      own.put(config.name(), config.value());
    }
    return own;
  }

  private List<List<Integer>> automatic(MetadataImage image, CreatableTopic topic) {
    if (topic.replicationFactor() < -1 || topic.replicationFactor() == 0) {
      throw new RejectedException(
          Errors.INVALID_REPLICATION_FACTOR,
          "Replication factor must be larger than 0, or -1 to use the default value.");
    }
    if (topic.numPartitions() < -1 || topic.numPartitions() == 0) {
      throw new RejectedException(
          Errors.INVALID_PARTITIONS,
          "Number of partitions must be larger than 0, or -1 to use the default value.");
    }
    int count = topic.numPartitions() == -1 ? placement.defaultPartitions() : topic.numPartitions();
    int replicationFactor =
        topic.replicationFactor() == -1
            ? placement.defaultReplicationFactor(image)
            : topic.replicationFactor();
    return placement.place(image, 0, count, replicationFactor);
  }

  private static List<List<Integer>> manual(MetadataImage image, CreatableTopic topic) {
    if (topic.replicationFactor() != -1 || topic.numPartitions() != -1) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "A manual partition assignment was specified, but %s was not set to -1."
              .formatted(topic.replicationFactor() != -1 ? "replication factor" : "numPartitions"));
    }
    Map<Integer, List<Integer>> byPartition = new TreeMap<>();
    for (CreatableReplicaAssignment assignment : topic.assignments()) {
      int partition = assignment.partitionIndex();
      TopicPlacement.check(image, partition, assignment.brokerIds());
      if (byPartition.put(partition, assignment.brokerIds()) != null) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "Found multiple manual partition assignments for partition " + partition + ".");
      }
    }
    int factor = byPartition.values().iterator().next().size();
    int expected = 0;
    for (Map.Entry<Integer, List<Integer>> entry : byPartition.entrySet()) {
      if (entry.getKey() != expected) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "Partitions should be a consecutive 0-based integer sequence; %d is missing."
                .formatted(expected));
      }
      if (entry.getValue().size() != factor) {
        throw new RejectedException(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "Partition %d has %d replicas, but partition 0 has %d: all must have the same number."
                .formatted(expected, entry.getValue().size(), factor));
      }
      expected++;
    }
    return List.copyOf(byPartition.values());
  }

  private static ApiMessageAndVersion config(String topic, String key, String value) {
    return new ApiMessageAndVersion(
        new ConfigRecord()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic)
            .setName(key)
            .setValue(value),
        (short) 0);
  }

  /** A validated topic and its records. */
  private record Created(
      Uuid topicId,
      int partitions,
      int replicationFactor,
      Map<String, String> own,
      List<ApiMessageAndVersion> records) {

    CreatableTopicResult result(
        MetadataImage image, EffectiveConfigs configs, CreatableTopic topic) {
      return new CreatableTopicResult()
          .setName(topic.name())
          .setTopicId(topicId)
          .setErrorCode(Errors.NONE.code())
          .setErrorMessage(null)
          .setNumPartitions(partitions)
          .setReplicationFactor((short) replicationFactor)
          .setConfigs(CreatedTopicConfigs.list(image, configs, own));
    }
  }
}
