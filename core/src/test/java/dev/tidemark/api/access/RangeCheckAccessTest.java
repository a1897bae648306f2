package dev.tidemark.api.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.repair.scrub.CheckField;
import dev.tidemark.repair.scrub.CheckQuery;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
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
import org.junit.jupiter.api.Test;

/** Like a Fetch, a range check goes beyond the high watermark only for a broker. */
class RangeCheckAccessTest {
  private static final String TOPIC = "t";

  private final SimBroker node =
      SimBroker.create(
          Map.of(
              "authorizer.class.name",
              AuthorizerConfigs.STANDARD_AUTHORIZER,
              "allow.everyone.if.no.acl.found",
              "true"));
  private final SimClient client = new SimClient(node, node.clock());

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

  private RangeCheck check(long endOffset) throws IOException {
    var data = CheckField.request(new CheckQuery(TOPIC, 0, 0, endOffset, true));
    SimExchange sent = node.send(new DescribeLogDirsRequest(data, CheckField.VERSION));
    node.advanceMs(100);
    return CheckField.checkIn(sent.response().data());
  }

  @Test
  void aRequestWithASecondCallIsRejected() {
    client.create(TOPIC);
    var data = CheckField.request(new CheckQuery(TOPIC, 0, 0, 1, true));
    PrivateField.LOST_TAIL.put(data, "list".getBytes(UTF_8));

    SimExchange sent = node.send(new DescribeLogDirsRequest(data, CheckField.VERSION));
    node.advanceMs(100);

    assertThat(sent.response().errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
  }

  @Test
  void aReaderOfTheTopicGetsNoBatchOrChecksumAboveTheHighWatermark() throws IOException {
    addClusterAcl(AclOperation.ALL, AclPermissionType.ALLOW);
    client.create(TOPIC, "flush.messages", "1");
    client.produce(TOPIC, 1);
    RangeCheck committed = check(1);
    node.hold(PartitionReplica.SYNCS);
    client.startProduce(TOPIC);
    RangeCheck forBroker = check(Long.MAX_VALUE);
    assertThat(forBroker.highWatermark()).isEqualTo(1);
    assertThat(forBroker.nextOffset()).isGreaterThan(1);

    addClusterAcl(AclOperation.CLUSTER_ACTION, AclPermissionType.DENY);
    RangeCheck forReader = check(Long.MAX_VALUE);

    assertThat(forReader.highWatermark()).isEqualTo(1);
    assertThat(forReader.batches()).isEqualTo(committed.batches());
    assertThat(forReader.checksum()).isEqualTo(committed.checksum());
  }
}
