package dev.tidemark.server.registry;

import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.DefaultReplicationFactor;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.node.Broker;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/** Finds and creates {@code _schemas}, and decides whether this registry may write to it. */
record ManagedTopic(LocalBroker local, Caller self) {
  private static final String NAME = SchemasTopic.NAME;
  private static final int ALTER_CONFIGS_VERSION = 1;

  /** A schema of the largest size may grow sixfold when its record escapes it. */
  private static final int MAX_BATCH_BYTES = 4 << 20;

  private static final int SEGMENT_BYTES = 16 << 20;

  /** Metadata that has the topic, or that was current after this call. */
  MetadataImage metadata(Deadline deadline) throws IOException {
    MetadataImage image = local.metadata();
    if (image.topics().getTopic(NAME) != null) {
      return image;
    }
    // Another node may just have created it, and acknowledged a schema.
    if (!this.<Boolean>await(deadline, (broker, done) -> broker.confirmMetadata(done::complete))) {
      throw new IOException("the controller does not respond");
    }
    return local.metadata();
  }

  void prepareWrite(Deadline deadline) throws IOException {
    MetadataImage image = local.metadata();
    if (!ClusterFeatures.hasUpgradedFormat(image)) {
      throw refusal(
          "The registry needs level 5 of tidemark.version. Upgrade all nodes, then run 'tidemark feature upgrade'.");
    }
    TopicImage topic = image.topics().getTopic(NAME);
    if (topic == null) {
      create(image, deadline);
      return;
    }
    TopicLink link = LinkConfig.ofTopic(image, NAME);
    if (link.isMirror()) {
      throw refusal(
          "The registry is read-only while %s is a mirror. Use the source's registry, or run 'tidemark link promote'."
              .formatted(NAME));
    }
    // The first write after a promotion shows that the clients have moved to this registry.
    boolean adopts =
        link.isPromoted() && !SchemasTopic.configs(image).containsKey(SchemasTopic.MANAGED);
    if (!SchemasTopic.isManaged(image, NAME) && !adopts) {
      throw refusal(
          "The registry is read-only, since another one may own %s. Stop that one, then run: tidemark config set --topic %s %s=true"
              .formatted(NAME, NAME, SchemasTopic.MANAGED));
    }
    var configs = new EffectiveConfigs(local.config().nodeId(), local.config().texts());
    var policies = configs.ofTopic(image, NAME, TopicConfig.CLEANUP_POLICY_CONFIG);
    if (policies.isEmpty() || policies.get(0).value().contains(TopicConfig.CLEANUP_POLICY_DELETE)) {
      throw refusal(
          "Retention would delete the schemas. Run: tidemark config set --topic %s cleanup.policy=compact"
              .formatted(NAME));
    }
    if (adopts) {
      adopt(deadline);
    }
  }

  private void adopt(Deadline deadline) throws IOException {
    var request =
        AdminRequests.alterConfigs(
            ConfigResource.Type.TOPIC,
            NAME,
            Map.of(SchemasTopic.MANAGED, "true", TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, "1"));
    var response =
        (IncrementalAlterConfigsResponseData)
            self.call("", 0, request, ALTER_CONFIGS_VERSION, deadline.remainingMs());
    var result = response.responses().get(0);
    ClusterCalls.check("adopt it", result.errorCode(), result.errorMessage());
  }

  private void create(MetadataImage image, Deadline deadline) throws IOException {
    short replicas = (short) DefaultReplicationFactor.of(image);
    CreatableTopic topic =
        new CreatableTopic().setName(NAME).setNumPartitions(1).setReplicationFactor(replicas);
    Map.<String, Object>of(
            SchemasTopic.MANAGED,
            true,
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.CLEANUP_POLICY_COMPACT,
            TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG,
            1,
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
            MAX_BATCH_BYTES,
            TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
            2, // capped by the number of replicas, which may grow
            TopicConfig.SEGMENT_BYTES_CONFIG,
            SEGMENT_BYTES,
            TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
            false)
        .forEach((key, value) ->
            topic
                .configs()
                .add(new CreatableTopicConfig().setName(key).setValue(value.toString())));
    Optional<String> failure =
        await(
            deadline,
            (broker, done) ->
                broker
                    .topicCreation()
                    .create(
                        List.of(NAME),
                        name -> topic,
                        () ->
                            done.complete(
                                Optional.ofNullable(broker.topicCreation().failureOf(NAME)))));
    if (failure.isPresent()) {
      throw new IOException("it cannot be created: " + failure.get());
    }
  }

  private <T> T await(Deadline deadline, BiConsumer<Broker, CompletableFuture<T>> operation)
      throws IOException {
    try {
      return local.call(deadline.remainingMs(), operation).join();
    } catch (CompletionException e) {
      throw new IOException("this node or the controller does not respond", e);
    }
  }

  private static RegistryException refusal(String message) {
    return RegistryError.NOT_PERMITTED.because(message);
  }
}
