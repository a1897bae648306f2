package dev.tidemark.api.access;

import static org.apache.kafka.common.protocol.Errors.CLUSTER_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.protocol.TopicLink;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Directing a link needs Alter on the cluster. The client sets a link up with every permission, and
 * then loses only that one.
 */
class LinkAccessTest {
  private static final String LINK = "east";
  private static final String[] MIRROR_CONFIGS = {
    TopicLink.NAME, LINK, TopicLink.STATE, "mirror", TopicLink.ORIGIN, Uuid.ONE_UUID.toString()
  };

  private final SimBroker node =
      SimBroker.create(
          Map.of(
              "authorizer.class.name",
              AuthorizerConfigs.STANDARD_AUTHORIZER,
              "allow.everyone.if.no.acl.found",
              "true"));
  private final SimClient client = new SimClient(node, node.clock());

  @BeforeEach
  void setUpALinkAndLoseAlterOnTheCluster() {
    addClusterAcl(AclOperation.ALL, AclPermissionType.ALLOW);
    assertThat(client.alterBrokers(LinkConfig.key(LINK, LinkConfig.CLUSTER_ID), "source"))
        .isEqualTo(NONE);
    assertThat(client.create("plain")).isEqualTo(NONE);
    for (String topic : List.of("mirror", "promoted")) {
      assertThat(client.create(topic, MIRROR_CONFIGS)).isEqualTo(NONE);
      assertThat(client.partitions(topic, 2)).isEqualTo(NONE);
    }
    assertThat(client.alter("promoted", TopicLink.STATE, "writable")).isEqualTo(NONE);
    addClusterAcl(AclOperation.ALTER, AclPermissionType.DENY);
  }

  private void addClusterAcl(AclOperation operation, AclPermissionType permission) {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
            new AccessControlEntry("User:*", "*", operation, permission));
    var data =
        new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl)));
    assertThat(errorsOf(new CreateAclsRequest.Builder(data).build())).containsExactly(NONE);
  }

  private Set<Errors> errorsOf(AbstractRequest request) {
    SimExchange sent = node.send(request);
    node.advanceMs(100);
    return sent.response().errorCounts().keySet();
  }

  private Set<Errors> replaceConfigs(ConfigResource resource, String key, String value) {
    var config =
        new AlterConfigsRequest.Config(List.of(new AlterConfigsRequest.ConfigEntry(key, value)));
    return errorsOf(new AlterConfigsRequest.Builder(Map.of(resource, config), false).build());
  }

  @Test
  void aTopicCannotBeCreatedWithAnyLinkKey() {
    assertThat(client.create("new", MIRROR_CONFIGS)).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    for (String key : TopicLink.KEYS) {
      assertThat(client.create("new", key, "1")).as(key).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    }

    assertThat(client.create("new", "retention.ms", "-1")).isEqualTo(NONE);
  }

  @Test
  void aTopicsLinkKeysCannotBeSetOrDeleted() {
    assertThat(client.alter("plain", TopicLink.STATE, "fenced"))
        .isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    for (String key : TopicLink.KEYS) {
      assertThat(client.alter("mirror", key, "1")).as(key).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
      assertThat(client.alter("mirror", key, null)).as(key).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    }

    assertThat(client.alter("mirror", "retention.ms", "-1")).isEqualTo(NONE);
  }

  @Test
  void alterConfigsOnTheClusterIsNotEnoughToChangeALink() {
    assertThat(client.alterBrokers(LinkConfig.key(LINK, LinkConfig.TOPICS), ".*"))
        .isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    assertThat(client.alterBrokers(LinkConfig.key("west", LinkConfig.CLUSTER_ID), "other"))
        .isEqualTo(CLUSTER_AUTHORIZATION_FAILED);

    assertThat(client.alterBrokers("log.retention.ms", "-1")).isEqualTo(NONE);
  }

  @Test
  void theLegacyAlterConfigsNeitherSetsNorDropsLinkKeys() {
    var mirror = new ConfigResource(ConfigResource.Type.TOPIC, "mirror");
    var defaults = new ConfigResource(ConfigResource.Type.BROKER, "");
    assertThat(replaceConfigs(mirror, TopicLink.STATE, "writable"))
        .containsExactly(CLUSTER_AUTHORIZATION_FAILED);
    assertThat(replaceConfigs(defaults, LinkConfig.key(LINK, LinkConfig.TOPICS), ".*"))
        .containsExactly(CLUSTER_AUTHORIZATION_FAILED);

    assertThat(replaceConfigs(mirror, "retention.ms", "-1")).containsExactly(NONE);
    assertThat(replaceConfigs(defaults, "min.insync.replicas", "1")).containsExactly(NONE);

    assertThat(LinkConfig.ofTopic(node.image(), "mirror").isMirror()).isTrue();
    assertThat(LinkConfig.all(node.image())).containsOnlyKeys(LINK);
  }

  @Test
  void partitionsCannotBeAddedToAMirror() {
    assertThat(client.partitions("mirror", 3)).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);

    assertThat(client.partitions("plain", 3)).isEqualTo(NONE);
    assertThat(client.partitions("promoted", 3)).isEqualTo(NONE);
  }
}
