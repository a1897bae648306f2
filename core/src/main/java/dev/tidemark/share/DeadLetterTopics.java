package dev.tidemark.share;

import dev.tidemark.freshness.RecordResult;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.peer.BrokerRequests;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.records.RecordAccess;
import dev.tidemark.topic.AutoTopicCreation;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * Writes dead letters to their topic's leader, after Kafka's checks of the topic (KIP-1191). Owned
 * by shard 0.
 */
final class DeadLetterTopics {
  private static final short VERSION = 12;
  private static final short ACKS_ALL = -1;
  private static final int TIMEOUT_MS = 5_000;

  private final InterBroker peers;
  private final RecordAccess local;
  private final AutoTopicCreation creation;
  private final EffectiveConfigs configs;
  private final DeadLetterReaders readers;
  private final BrokerRequests requests;

  DeadLetterTopics(
      InterBroker peers,
      RecordAccess local,
      AutoTopicCreation creation,
      EffectiveConfigs configs,
      DeadLetterReaders readers) {
    this.readers = readers;
    this.peers = peers;
    this.local = local;
    this.creation = creation;
    this.configs = configs;
    this.requests = new BrokerRequests(peers, "shares", VERSION);
  }

  /**
   * Makes one attempt to write a batch, which may be written even if it fails.
   *
   * @param holdsCopies whether the queue must keep every letter, and have no readers that the
   *     source lacks
   */
  void write(
      String topic,
      TopicPartition source,
      MemoryRecords batch,
      boolean holdsCopies,
      Consumer<ApiError> done) {
    MetadataImage image = peers.view().image();
    TopicImage known = image.topics().getTopic(topic);
    String problem = problemWith(topic, known != null);
    if (problem == null && holdsCopies) {
      problem =
          isCompacted(image, topic)
              ? "compaction would replace letters that have the same key. Set cleanup.policy=delete"
              : readers.problemWith(topic, source.topic(), image.acls());
    }
    if (problem != null) {
      done.accept(new ApiError(Errors.INVALID_CONFIG, problem));
    } else if (known == null) {
      creation.create(
          List.of(topic),
          this::newTopic,
          () -> done.accept(new ApiError(Errors.LEADER_NOT_AVAILABLE, creation.failureOf(topic))));
    } else {
      int partition = source.partition() % known.partitions().size();
      local.write(
          topic,
          partition,
          batch.buffer(),
          ACKS_ALL,
          TIMEOUT_MS,
          result -> {
            if (result instanceof RecordResult.Redirect) {
              requests.send(
                  new TopicPartition(topic, partition),
                  request(topic, partition, batch),
                  response -> done.accept(errorOf(response)));
            } else {
              done.accept(
                  result instanceof RecordResult.Rejected rejected
                      ? new ApiError(rejected.error(), rejected.message())
                      : ApiError.NONE);
            }
          });
    }
  }

  private @Nullable String problemWith(String topic, boolean exists) {
    MetadataImage image = peers.view().image();
    return DeadLetterRules.problemWith(
        topic,
        exists
            ? image
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic))
            : null,
        key ->
            configs.ofBroker(image, key).stream()
                .findFirst()
                .map(EffectiveConfigs.Level::value)
                .orElse(null));
  }

  int maxMessageBytes(String topic) {
    return configs
        .ofTopic(peers.view().image(), topic, TopicConfig.MAX_MESSAGE_BYTES_CONFIG)
        .stream()
        .findFirst()
        .map(level -> Integer.valueOf(level.value().strip()))
        .orElse(Integer.MAX_VALUE);
  }

  private boolean isCompacted(MetadataImage image, String topic) {
    return configs.ofTopic(image, topic, TopicConfig.CLEANUP_POLICY_CONFIG).stream()
        .limit(1)
        .anyMatch(policy -> policy.value().contains(TopicConfig.CLEANUP_POLICY_COMPACT));
  }

  private CreatableTopic newTopic(String name) {
    CreatableTopic topic = creation.defaultTopic(name);
    topic
        .configs()
        .add(new CreatableTopicConfig().setName(DeadLetterRules.ENABLE).setValue("true"));
    topic
        .configs()
        .add(
            new CreatableTopicConfig()
                .setName(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG)
                .setValue("CreateTime"));
    return topic;
  }

  private static ProduceRequestData request(String topic, int partition, MemoryRecords batch) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks(ACKS_ALL).setTimeoutMs(TIMEOUT_MS);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(topic)
                .setPartitionData(
                    List.of(new PartitionProduceData().setIndex(partition).setRecords(batch))));
    return request;
  }

  private static ApiError errorOf(@Nullable ApiMessage response) {
    if (!(response instanceof ProduceResponseData produced)) {
      return new ApiError(Errors.NETWORK_EXCEPTION);
    }
    var result = produced.responses().iterator().next().partitionResponses().get(0);
    return new ApiError(result.errorCode(), result.errorMessage());
  }

  void stop() {
    requests.stop();
  }
}
