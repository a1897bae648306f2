package dev.tidemark.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same file gives Apache Kafka's broker and Tidemark the same topics, users, ACLs and quotas.
 */
@Tag("slow")
@Tag("clients")
class KafkaExportIT {
  private static final Map<String, String> AUTHORIZER =
      Map.of(
          "authorizer.class.name",
          AuthorizerConfigs.STANDARD_AUTHORIZER,
          "super.users",
          "User:ANONYMOUS");
  private static final String FILE =
      """
      topics:
        orders:
          partitions: 3
          configs: {cleanup.policy: "compact, delete", min.cleanable.dirty.ratio: 0.50, preallocate: FALSE}
        plain:
      acls:
        - {principal: "User:CN=app,O=Shop", topic: ord, group: "a b", prefixed: true, operations: read}
        - {principal: "User:*", topic: "*", host: 10.0.0.1, deny: true, operations: all}
        - {principal: User:ops, cluster: true, operations: [alter, describe]}
      quotas:
        - {default-user: true, client-id: app, request_percentage: 12.5}
        - {user: bob, producer_byte_rate: 1000000}
      """;

  @Test
  void kafkasExportAppliesToTidemark(@TempDir Path directory) throws Exception {
    Path password = Files.writeString(directory.resolve("password"), "secret");
    String file = FILE + "users: {bob: {password-file: " + password + ", iterations: 5000}}";
    Map<String, String> config = new HashMap<>(AUTHORIZER);
    config.put("node.id", "1");
    String exported;
    try (KafkaUnderTest kafka = KafkaUnderTest.format(directory, config)) {
      kafka.start().awaitListening(60_000);
      String servers = kafka.bootstrap();
      Await.until(
          "the broker",
          () -> CommandUnderTest.against(servers, "", "broker list").out().contains("serves"));

      CommandUnderTest.against(servers, file, "apply -").requireSuccess();
      CommandUnderTest.against(
              servers, file, "apply - --fail-on-drift --prune topics,configs,users,acls,quotas")
          .requireSuccess();
      exported = CommandUnderTest.against(servers, "", "export").requireSuccess().out();
    }

    try (LocalNodes nodes =
        new LocalNodes(Files.createDirectory(directory.resolve("tidemark")), 1)) {
      nodes.config(1).putAll(AUTHORIZER);
      nodes.start(1);

      nodes
          .run(
              "apply -",
              exported.replace("password-env: PASSWORD_BOB", "password-file: " + password))
          .requireSuccess();

      assertThat(nodes.run("export").out()).isEqualTo(exported);
      nodes
          .run("apply - --fail-on-drift --prune topics,configs,users,acls,quotas", file)
          .requireSuccess();
    }
  }
}
