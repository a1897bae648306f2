package dev.tidemark.api.access;

import static org.apache.kafka.common.protocol.Errors.CLUSTER_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.api.Topologies;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.protocol.field.RestoreField;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The config of a running restore needs Alter on the cluster, as the restore itself does. */
class RestoreAccessTest {
  private static final String KEY = RestoreField.CONFIG;
  private static final ConfigResource LOCKED =
      new ConfigResource(ConfigResource.Type.TOPIC, "locked");

  private final SimBroker node =
      SimBroker.create(
          Map.of(
              "authorizer.class.name",
              AuthorizerConfigs.STANDARD_AUTHORIZER,
              "allow.everyone.if.no.acl.found",
              "true"));
  private final SimClient client = new SimClient(node, node.clock());

  @BeforeEach
  void beginARestoreAndLoseAlterOnTheCluster() {
    addClusterAcl(AclOperation.ALTER, AclPermissionType.ALLOW);
    assertThat(client.create("locked", KEY, "id")).isEqualTo(NONE);
    assertThat(client.create("plain", KEY, "id")).isEqualTo(NONE);
    assertThat(client.alter("plain", KEY, null)).isEqualTo(NONE);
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

  private Set<Errors> replaceConfigs(String key, String value) {
    var config =
        new AlterConfigsRequest.Config(List.of(new AlterConfigsRequest.ConfigEntry(key, value)));
    return errorsOf(new AlterConfigsRequest.Builder(Map.of(LOCKED, config), false).build());
  }

  @Test
  void aTopicsOwnerCanNeitherSetNorDeleteIt() {
    assertThat(client.create("new", KEY, "")).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    assertThat(client.alter("plain", KEY, "")).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    assertThat(client.alter("locked", KEY, "")).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);
    assertThat(client.alter("locked", KEY, null)).isEqualTo(CLUSTER_AUTHORIZATION_FAILED);

    assertThat(client.alter("locked", "retention.ms", "-1")).isEqualTo(NONE);
  }

  @Test
  void theLegacyAlterConfigsNeitherSetsNorDropsIt() {
    assertThat(replaceConfigs(KEY, "")).containsExactly(CLUSTER_AUTHORIZATION_FAILED);
    assertThat(replaceConfigs("retention.ms", "-1")).containsExactly(NONE);

    assertThat(node.image().configs().configMapForResource(LOCKED)).containsEntry(KEY, "id");
  }

  @Test
  void aStreamsTopologyCannotAskForIt() {
    var config = new KeyValue().setKey(KEY).setValue("");
    var changelog = new TopicInfo().setName("changelog").setTopicConfigs(List.of(config));
    var part = new Subtopology().setSubtopologyId("0").setStateChangelogTopics(List.of(changelog));

    assertThat(Topologies.problemWith(new Topology().setSubtopologies(List.of(part))))
        .contains("a restore");
  }
}
