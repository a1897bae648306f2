package dev.tidemark.sim.load;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Draws the {@link Operator}'s requests to change configs, quotas, ACLs, users and features. The
 * changes exercise the metadata log and its snapshots. They target only the operator's own topics,
 * a user who never connects, and a few broker configs.
 */
final class ConfigRequests {
  record Config(String key, @Nullable String value) {}

  static final List<Config> OF_TOPICS =
      List.of(
          new Config("cleanup.policy", "compact"),
          new Config("cleanup.policy", "delete"),
          new Config("cleanup.policy", "shred"),
          new Config("min.insync.replicas", "2"),
          new Config("min.insync.replicas", "3"),
          new Config("retention.ms", "1000"),
          new Config("retention.ms", null),
          new Config("no.such.key", "1"),
          new Config(CommitConfig.SLACK, "0"),
          new Config(CommitConfig.SLACK, "1"),
          new Config(CommitConfig.SLACK, "2"),
          new Config(CommitConfig.DRAINING, "true"));

  private static final List<Config> OF_BROKERS =
      List.of(
          new Config("log.cleaner.backoff.ms", "1500"),
          new Config("log.segment.delete.delay.ms", "100"),
          new Config("log.retention.ms", "soon"),
          new Config("node.id", "7"));

  private static final String USER = "diver";
  private static final int PERCENT_WRONG = 15;

  private final ClusterClient client;
  private final SeededRandomness randomness;

  ConfigRequests(ClusterClient client) {
    this.client = client;
    this.randomness = client.randomness();
  }

  List<Supplier<ApiMessage>> all() {
    return List.of(
        this::alterConfigs,
        this::alterConfigs,
        this::replaceConfigs,
        this::alterQuota,
        this::createAcl,
        this::deleteAcls,
        this::alterUser,
        this::validateFeature);
  }

  /** Returns the first value, or occasionally one of the others. */
  @SafeVarargs
  private <T> T mostly(T right, T... wrong) {
    return randomness.chance(PERCENT_WRONG) ? wrong[randomness.nextInt(wrong.length)] : right;
  }

  private ApiMessage alterConfigs() {
    boolean ofBrokers = randomness.chance(20);
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(
                (ofBrokers ? ConfigResource.Type.BROKER : ConfigResource.Type.TOPIC).id())
            .setResourceName(ofBrokers ? "" : client.pick(TopicRequests.OWN));
    for (int remaining = mostly(1, 2); remaining > 0; remaining--) {
      Config config = client.pick(ofBrokers ? OF_BROKERS : OF_TOPICS);
      resource
          .configs()
          .add(
              new IncrementalAlterConfigsRequestData.AlterableConfig()
                  .setName(config.key)
                  .setValue(config.value)
                  .setConfigOperation(
                      randomness.chance(50) ? OpType.SET.id() : (byte) randomness.nextInt(5)));
    }
    var request = new IncrementalAlterConfigsRequestData().setValidateOnly(mostly(false, true));
    request.resources().add(resource);
    return request;
  }

  private ApiMessage replaceConfigs() {
    Config config = client.pick(OF_TOPICS);
    var resource =
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(client.pick(TopicRequests.OWN));
    resource
        .configs()
        .add(
            new AlterConfigsRequestData.AlterableConfig()
                .setName(config.key)
                .setValue(config.value));
    var request = new AlterConfigsRequestData().setValidateOnly(mostly(false, true));
    request.resources().add(resource);
    return request;
  }

  private ApiMessage alterQuota() {
    var entry = new AlterClientQuotasRequestData.EntryData();
    for (int remaining = mostly(1, 0, 2); remaining > 0; remaining--) {
      entry
          .entity()
          .add(
              new AlterClientQuotasRequestData.EntityData()
                  .setEntityType(mostly("user", "client-id", "ip", "fish"))
                  .setEntityName(mostly(USER, "")));
    }
    entry
        .ops()
        .add(
            new AlterClientQuotasRequestData.OpData()
                .setKey(mostly("producer_byte_rate", "request_percentage", "no_such_rate"))
                .setValue(mostly(1_000.0, 2_000.0, 0.5, -1.0, Double.NaN))
                .setRemove(randomness.chance(30)));
    return new AlterClientQuotasRequestData()
        .setEntries(mostly(List.of(entry), List.of(entry, entry)))
        .setValidateOnly(mostly(false, true));
  }

  private ApiMessage createAcl() {
    var acl =
        new CreateAclsRequestData.AclCreation()
            .setResourceType(mostly(ResourceType.GROUP, ResourceType.CLUSTER).code())
            .setResourceName(mostly("silt", "silt.1", ""))
            .setResourcePatternType(mostly(PatternType.LITERAL, PatternType.PREFIXED).code())
            .setPrincipal(mostly("User:" + USER, USER))
            .setHost(mostly("*", "", "10.0.0.0/8", "10.0.0.0/99"))
            .setOperation(AclOperation.READ.code())
            .setPermissionType(AclPermissionType.ALLOW.code());
    return new CreateAclsRequestData().setCreations(List.of(acl));
  }

  private ApiMessage deleteAcls() {
    var filter =
        new DeleteAclsRequestData.DeleteAclsFilter()
            .setResourceTypeFilter(ResourceType.ANY.code())
            .setResourceNameFilter(randomness.chance(50) ? "silt" : null)
            .setPatternTypeFilter(
                client
                    .pick(List.of(PatternType.LITERAL, PatternType.MATCH, PatternType.ANY))
                    .code())
            .setPrincipalFilter("User:" + USER)
            .setHostFilter(null)
            .setOperation(AclOperation.ANY.code())
            .setPermissionType(AclPermissionType.ANY.code());
    return new DeleteAclsRequestData().setFilters(List.of(filter));
  }

  private ApiMessage alterUser() {
    var request = new AlterUserScramCredentialsRequestData();
    boolean deletes = randomness.chance(40);
    byte mechanism = mostly(1, 2, 0).byteValue();
    if (deletes) {
      request.deletions().add(new ScramCredentialDeletion().setName(USER).setMechanism(mechanism));
    }
    if (!deletes || mostly(false, true)) {
      request
          .upsertions()
          .add(
              new ScramCredentialUpsertion()
                  .setName(mostly(USER, ""))
                  .setMechanism(mechanism)
                  .setIterations(mostly(4_096, 1))
                  .setSalt(new byte[] {1})
                  .setSaltedPassword(new byte[mechanism == 2 ? 64 : 32]));
    }
    return request;
  }

  /**
   * A feature update that is only validated, since the other clients have chosen their protocols
   * from the current feature levels.
   */
  private ApiMessage validateFeature() {
    var request = new UpdateFeaturesRequestData().setValidateOnly(true);
    request
        .featureUpdates()
        .add(
            new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(
                    client.pick(
                        List.of(
                            "tidemark.version",
                            "metadata.version",
                            "kraft.version",
                            "transaction.version",
                            "eligible.leader.replicas.version",
                            "no.such.version")))
                .setMaxVersionLevel(client.pick(List.of(-1, 0, 1, 2, 3, 25)).shortValue())
                .setUpgradeType((byte) randomness.nextInt(4)));
    return request;
  }
}
