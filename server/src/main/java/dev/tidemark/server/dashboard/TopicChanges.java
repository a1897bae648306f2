package dev.tidemark.server.dashboard;

import dev.tidemark.log.common.LogConfig;
import java.util.List;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Creates and configures topics. The requests go to this broker as the user's own, so it applies
 * the ACLs.
 */
final class TopicChanges {
  private static final int CREATE_VERSION = 7;
  private static final int ALTER_VERSION = 1;

  private TopicChanges() {}

  static Change create(PageRoutes.Request in) {
    CreatableTopic topic =
        new CreatableTopic()
            .setName(in.parameters().topic())
            .setNumPartitions(in.parameters().number("partitions", 1, Integer.MAX_VALUE, -1))
            .setReplicationFactor(
                (short) in.parameters().number("replicas", 1, Short.MAX_VALUE, -1));
    if (!in.viewer().may(AclOperation.CREATE, ResourceType.CLUSTER, Resource.CLUSTER_NAME)) {
      in.viewer().require(AclOperation.CREATE, ResourceType.TOPIC, topic.name());
    }
    CreatableTopicResult result = create(in.calls(), topic, true);
    // Without DescribeConfigs, the response does not reveal the defaults.
    int partitions = Math.max(result.numPartitions(), topic.numPartitions());
    int replicas = Math.max(result.replicationFactor(), topic.replicationFactor());
    String effect =
        "Create %s with %s %s of %s %s."
            .formatted(
                topic.name(),
                count(partitions),
                partitions == 1 ? "partition" : "partitions",
                count(replicas),
                replicas == 1 ? "replica" : "replicas");
    return Change.of(
        List.of(effect),
        replicas == 1 ? List.of("With one replica, the loss of a disk loses records.") : List.of(),
        effect,
        () -> create(in.calls(), topic, false));
  }

  private static String count(int value) {
    return value < 0 ? "the default number of" : String.valueOf(value);
  }

  private static CreatableTopicResult create(
      BrokerCalls calls, CreatableTopic topic, boolean validateOnly) {
    var request =
        new CreateTopicsRequestData().setValidateOnly(validateOnly).setTimeoutMs(Change.TIMEOUT_MS);
    request.topics().add(topic.duplicate());
    CreatableTopicResult result =
        ((CreateTopicsResponseData) Change.send(calls.self(), request, CREATE_VERSION))
            .topics()
            .iterator()
            .next();
    Change.check(result.errorCode(), result.errorMessage());
    return result;
  }

  static Change configure(PageRoutes.Request in) {
    String topic = in.parameters().topic();
    String key = in.parameters().text("key");
    String value = in.parameters().has("value") ? in.parameters().text("value") : null;
    in.viewer().require(AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC, topic);
    alter(in.calls(), topic, key, value, true);
    String before = in.layout().configOf(topic, key);
    String after = value == null ? in.layout().configOf(null, key) : value;
    return Change.of(
        List.of("%s: %s -> %s".formatted(key, before, after)),
        warnings(key, before, after.strip()),
        before,
        () -> alter(in.calls(), topic, key, value, false));
  }

  private static List<String> warnings(String key, String before, String after) {
    return switch (key) {
      case TopicConfig.RETENTION_MS_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG ->
          Long.compareUnsigned(Long.parseLong(after), Long.parseLong(before)) >= 0
              ? List.of() // -1 is unlimited
              : List.of(
                  "Records %s will be deleted, which cannot be undone."
                      .formatted(
                          key.endsWith(".ms")
                              ? "older than " + TopicPages.age(Long.parseLong(after))
                              : "beyond " + after + " bytes per partition"));
      case LogConfig.RETENTION_TIME ->
          after.equals(LogConfig.BY_RECORD)
              ? List.of("Records with old timestamps will be deleted, which cannot be undone.")
              : List.of();
      case TopicConfig.CLEANUP_POLICY_CONFIG ->
          List.of("The new policy also deletes existing records, which cannot be undone.");
      case TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
          TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG ->
          List.of("This changes which failures an acknowledged record survives.");
      default -> List.of();
    };
  }

  private static void alter(
      BrokerCalls calls, String topic, String key, @Nullable String value, boolean validateOnly) {
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic);
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName(key)
                .setValue(value)
                .setConfigOperation(
                    (value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET).id()));
    var request = new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
    request.resources().add(resource);
    ((IncrementalAlterConfigsResponseData) Change.send(calls.self(), request, ALTER_VERSION))
        .responses()
        .forEach(one -> Change.check(one.errorCode(), one.errorMessage()));
  }
}
