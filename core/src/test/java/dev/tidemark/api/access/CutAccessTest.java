package dev.tidemark.api.access;

import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.cut.CutField;
import dev.tidemark.cut.CutRequest;
import dev.tidemark.cut.CutRequest.Step;
import dev.tidemark.cut.CutResult.Status;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimExchange;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A cut delays every client, so only an operator may ask for one, and only a broker for a step. */
class CutAccessTest {
  private final SimBroker node =
      SimBroker.create(
          Map.of(
              "authorizer.class.name",
              AuthorizerConfigs.STANDARD_AUTHORIZER,
              "allow.everyone.if.no.acl.found",
              "true"));

  private void addClusterAcl(AclOperation operation, AclPermissionType permission) {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
            new AccessControlEntry("User:*", "*", operation, permission));
    var data =
        new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl)));
    SimExchange sent = node.send(new CreateAclsRequest.Builder(data).build());
    node.advanceMs(100);
    assertThat(sent.response().errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  private Status call(Step step) {
    var data = CutField.request(CutRequest.of(step, 1));
    SimExchange sent = node.send(new DescribeLogDirsRequest(data, CutField.VERSION));
    node.advanceMs(100);
    return CutField.resultIn(sent.response().data()).status();
  }

  @ParameterizedTest
  @EnumSource(names = {"ALTER", "CLUSTER_ACTION"})
  void eachStepNeedsItsOwnPermission(AclOperation denied) {
    addClusterAcl(AclOperation.ALL, AclPermissionType.ALLOW);
    addClusterAcl(denied, AclPermissionType.DENY);

    for (Step step : Step.values()) {
      assertThat(call(step) == Status.DENIED)
          .as("%s is denied", step)
          .isEqualTo(step.isFromBackup() == (denied == AclOperation.ALTER));
    }
  }
}
