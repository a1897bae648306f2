package dev.tidemark.server.records;

import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.client.FenceTopic;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.node.Broker;
import dev.tidemark.server.http.RouteRule;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * Creates a missing topic before an HTTP write. The fence topic is always created, others only if
 * {@code auto.create.topics.enable} is set. Runs on the data shard.
 */
final class TopicAutoCreation {
  private TopicAutoCreation() {}

  /** {@code caller} is null without an authorizer. */
  static void ensureTopic(
      Broker broker,
      BrokerConfig config,
      @Nullable Permissions caller,
      String topic,
      Runnable write,
      Consumer<RecordResult.Rejected> onFailure) {
    boolean fences = topic.equals(FenceTopic.NAME);
    if (exists(broker, topic)
        || Topic.isInternal(topic)
        || !(fences || config.autoCreateTopicsEnable())) {
      write.run();
      return;
    }
    if (caller != null && !caller.hasOnCluster(CREATE)) {
      RouteRule.require(caller, CREATE, TOPIC, topic);
    }
    Runnable afterCreation =
        () -> {
          if (exists(broker, topic)) {
            write.run();
          } else {
            onFailure.accept(
                new RecordResult.Rejected(
                    Errors.LEADER_NOT_AVAILABLE,
                    "Topic "
                        + topic
                        + " could not be created, and nothing was written. The broker's log has the cause."));
          }
        };
    if (fences) {
      broker
          .topicCreation()
          .create(List.of(topic), name -> fenceTopic(broker.insight().applied()), afterCreation);
    } else {
      broker.topicCreation().create(List.of(topic), afterCreation);
    }
  }

  private static boolean exists(Broker broker, String topic) {
    return broker.insight().applied().topics().getTopic(topic) != null;
  }

  private static CreatableTopic fenceTopic(MetadataImage image) {
    short replicas = FenceTopic.replicationFactor(image.cluster().brokers().size());
    CreatableTopic topic =
        new CreatableTopic()
            .setName(FenceTopic.NAME)
            .setNumPartitions(1)
            .setReplicationFactor(replicas);
    FenceTopic.configs(replicas)
        .forEach((key, value) ->
            topic.configs().add(new CreatableTopicConfig().setName(key).setValue(value)));
    return topic;
  }
}
