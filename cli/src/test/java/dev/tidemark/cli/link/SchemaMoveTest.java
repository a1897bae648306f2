package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic that another registry has written. */
@Tag("slow")
@Tag("schemas")
class SchemaMoveTest {
  private static final String RECORDS =
      """
      {"key":{"keytype":"SCHEMA","subject":"a-value","version":1,"magic":1},"value":{"subject":"a-value","version":1,"id":41,"schema":"\\"int\\""}}
      {"key":{"keytype":"SCHEMA","subject":":.test:a","version":1,"magic":1},"value":{"id":1,"schema":"\\"int\\""}}
      {"key":{"keytype":"SCHEMA","subject":"b","version":1,"magic":1},"value":{"id":42,"schemaType":"XML","schema":"<a/>"}}
      """;

  private static final FeatureUpdate LEVEL_4 =
      new FeatureUpdate((short) 4, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);

  @TempDir Path dir;
  private final Map<LinkedNode, String> urls = new HashMap<>();
  private LinkedNode old;

  @BeforeEach
  void start() throws Exception {
    old = node("old");
    old.create("_schemas", Map.of("cleanup.policy", "compact"));
    writeAsAnotherRegistry().requireSuccess();
  }

  private LinkedNode node(String name) throws Exception {
    String address = "127.0.0.1:" + FreePorts.take(1).get(0);
    LinkedNode node =
        new LinkedNode(dir.resolve(name), Map.of("tidemark.schemas.listener", address));
    urls.put(node, " --registry http://" + address);
    return node;
  }

  @AfterEach
  void stop() throws Exception {
    for (LinkedNode node : urls.keySet()) {
      node.close();
    }
  }

  private CommandUnderTest writeAsAnotherRegistry() {
    return CommandUnderTest.against(old.servers, RECORDS, "produce _schemas --format json");
  }

  private CommandUnderTest register(LinkedNode node, String type) {
    return CommandUnderTest.against(
        node.servers,
        '"' + type + '"',
        "schema register a-value - --type avro --format json" + urls.get(node));
  }

  private int idOf(LinkedNode node, String type) throws IOException {
    return register(node, type).requireSuccess().json().get("id").asInt();
  }

  @Test
  void itIsServedButLeftAloneUntilItIsAdopted() throws Exception {
    assertThat(idOf(old, "int")).isEqualTo(41);
    register(old, "long")
        .requireRejected(ExitCodes.FAILURE, "read-only", "tidemark.schemas.managed=true");
    writeAsAnotherRegistry().requireSuccess();
    assertThat(old.run("doctor").out()).doesNotContain("schemas-");

    old.run("config set --topic _schemas tidemark.schemas.managed=true").requireSuccess();

    assertThat(idOf(old, "long")).isGreaterThan(42);
    assertThat(writeAsAnotherRegistry().err()).contains("built-in schema registry");
    assertThat(old.run("doctor").out()).contains("schemas-not-served", "in a context");

    assertThatThrownBy(
            () -> old.admin.updateFeatures(Map.of("tidemark.version", LEVEL_4)).all().get())
        .hasMessageContaining("tidemark.schemas.managed");
    old.run("config set --topic _schemas cleanup.policy=delete").requireSuccess();
    assertThat(old.run("doctor").out()).contains("CRITICAL schemas-expire");
  }

  @Test
  void nothingIsRegisteredWhileTheLastReleaseMayReturn() throws Exception {
    LinkedNode next = node("next");
    next.admin.updateFeatures(Map.of("tidemark.version", LEVEL_4)).all().get();

    register(next, "int").requireRejected(ExitCodes.FAILURE, "feature upgrade");
    assertThat(next.admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get())
        .isEmpty();
  }

  @Test
  void itMovesThroughALinkWithItsIds() throws Exception {
    LinkedNode next = node("next");
    next.link(old);
    next.awaitCaughtUp();

    assertThat(next.run("link check l", old).out())
        .contains("in a context", "Unknown schemaType 'XML'");
    register(next, "long").requireRejected(ExitCodes.FAILURE, "mirror", "link promote");
    old.kill();
    assertThat(idOf(next, "int")).as("while the source is down").isEqualTo(41);
    old.start();
    next.run("link promote l", old).requireSuccess();
    assertThat(idOf(next, "int")).isEqualTo(41);
    CommandUnderTest.against(next.servers, RECORDS, "produce _schemas --format json")
        .requireSuccess();
    assertThat(idOf(next, "long")).isGreaterThan(42);
    assertThat(
            CommandUnderTest.against(next.servers, RECORDS, "produce _schemas --format json").err())
        .contains("built-in schema registry");
    next.run("config set --topic _schemas tidemark.schemas.managed=false").requireSuccess();
    register(next, "float").requireRejected(ExitCodes.FAILURE, "read-only");
  }

  @Test
  void aRestoredRecordFindsItsSchemaAndNoLostIdReturns() throws Exception {
    writeAsAnotherRegistry().requireSuccess();
    old.run("config set --topic _schemas cleanup.policy=delete").requireSuccess();
    old.admin
        .deleteRecords(Map.of(new TopicPartition("_schemas", 0), RecordsToDelete.beforeOffset(3)))
        .all()
        .get();
    old.run("config set --topic _schemas cleanup.policy=compact tidemark.schemas.managed=true")
        .requireSuccess();
    idOf(old, "long");
    CommandUnderTest.against(old.servers, "7\n", "produce a --value-schema a-value" + urls.get(old))
        .requireSuccess();
    old.run("backup --to " + dir.resolve("backups")).requireSuccess();
    int lost = idOf(old, "float");
    LinkedNode next = node("next");
    String restore = "restore --from " + dir.resolve("backups");

    CommandUnderTest alone = next.run(restore + " --topic a --dry-run").requireSuccess();
    assertThat(alone.out() + alone.err()).contains("add --topic _schemas");
    next.run(restore).requireSuccess();
    assertThat(next.run("consume a --from-beginning -e --decode" + urls.get(next)).out())
        .isEqualTo("7\n");
    assertThat(idOf(next, "double")).isGreaterThan(lost);
  }
}
