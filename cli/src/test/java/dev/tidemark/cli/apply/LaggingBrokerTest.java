package dev.tidemark.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 2 gets the metadata late, as a busy Kafka broker does. The next run may ask it. */
@Tag("slow")
@Tag("commands")
class LaggingBrokerTest {
  private static final int LAG_MS = 500;

  @TempDir static Path directory;
  private static LocalNodes nodes;
  private static SlowLink link;
  private static Path login;
  private static ClusterCalls lagging;

  @BeforeAll
  static void start() throws Exception {
    nodes = new LocalNodes(directory, 1).secured();
    link = new SlowLink(Utils.getPort(nodes.controllerAddress(1)));
    String address = "127.0.0.1:" + link.port();
    nodes
        .config(1)
        .put("advertised.listeners", "SASL_SSL://" + nodes.address(1) + ",CONTROLLER://" + address);
    for (int id : List.of(1, 2)) {
      nodes.config(id).put("controller.quorum.voters", "1@" + address);
    }
    nodes.start(1, 2);
    nodes.run("topic create existing --replication-factor 1").requireSuccess();
    login = directory.resolve("admin.properties");
    lagging =
        new ClusterCalls(
            Caller.of(Utils.propsToStringMap(Utils.loadProps(login.toString()))),
            "127.0.0.1",
            Utils.getPort(nodes.address(2)));
    ask(ClusterCalls.metadataRequest(null)); // connects
    link.delayResponses(LAG_MS);
  }

  @AfterAll
  static void stop() throws Exception {
    lagging.caller().close();
    nodes.close();
    link.close();
  }

  private static void apply(String yaml, String options) throws IOException {
    assertThat(nodes.run("apply -" + options, yaml).requireSuccess().err())
        .doesNotContain("still lacks");
  }

  private static String ask(ApiMessage request) throws IOException {
    return lagging.call(lagging.preferred(), request, Caller.DEFAULT_TIMEOUT_MS).toString();
  }

  @Test
  void itHasTheTopicsAndTheirConfigsWhenTheCommandEnds() throws Exception {
    apply("topics: {orders: {replication-factor: 1}}", "");
    assertThat(lagging.partitions(List.of("orders"))).hasSize(1);

    apply("topics: {orders: {partitions: 2}}", "");
    assertThat(lagging.partitions(List.of("orders"))).hasSize(2);

    apply("topics: {orders: {configs: {retention.ms: -1}}}", "");
    assertThat(
            lagging
                .configs(lagging.preferred(), ConfigResource.Type.TOPIC, List.of("orders"), null)
                .get("orders"))
        .containsEntry("retention.ms", "-1");

    apply("topics: {existing: }", " --prune topics --allow-data-loss");
    assertThat(lagging.partitions(List.of("orders"))).isEmpty();
  }

  @Test
  void itHasTheAclsAndQuotasWhenTheCommandEnds() throws Exception {
    apply("acls: [{principal: User:bob, topic: audit, operations: read}]", "");
    assertThat(ask(new DescribeAclsRequest.Builder(AclBindingFilter.ANY).build().data()))
        .contains("User:bob");

    apply("quotas: [{user: bob, producer_byte_rate: 1000}]", "");
    assertThat(ask(new DescribeClientQuotasRequestData())).contains("bob");
  }

  @Test
  void aSecondRunThroughItFindsTheUserAndItsNewPassword() throws Exception {
    Path password = Files.writeString(directory.resolve("password"), "first");
    String yaml = "users: {carol: {password-file: " + password + "}}";
    apply(yaml, "");
    assertThat(ask(new DescribeUserScramCredentialsRequestData().setUsers(null))).contains("carol");

    Files.writeString(password, "second");
    for (String options : List.of("", " --fail-on-drift")) {
      CommandUnderTest.against(
              nodes.address(2), yaml, "apply - --command-config " + login + options)
          .requireSuccess();
    }
  }
}
