package dev.tidemark.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Against a node with TLS, SCRAM and ACLs. */
class ApplyTest {
  private static final String EVERYTHING = " --prune topics,configs,users,acls,quotas";
  private static final String NOTHING_TO_CHANGE = "There is nothing to change.\n";
  private static final String SHOP =
      """
      topics:
        orders:
          partitions: 2
          replication-factor: 1
          configs:
            retention.ms: 86400000
            min.cleanable.dirty.ratio: 0.50
      users:
        bob:
          password-file: bob.password
      acls:
        - principal: User:bob
          topic: orders
          operations: [read, write]
      quotas:
        - user: bob
          producer_byte_rate: 1000000
      """;

  @TempDir static Path directory;
  private static LocalNodes nodes;

  @BeforeAll
  static void start() throws Exception {
    nodes = new LocalNodes(directory, 1).secured();
    nodes.start(1);
    Files.writeString(directory.resolve("bob.password"), "a \"first\" \\ one\r\n");
  }

  @AfterEach
  void deleteEverything() throws Exception {
    apply("{topics: {}, users: {alice: }, acls: [], quotas: []}", EVERYTHING + " --allow-data-loss")
        .requireSuccess();
  }

  @AfterAll
  static void stop() throws Exception {
    nodes.close();
  }

  private static String write(String yaml) throws IOException {
    return Files.writeString(directory.resolve("cluster.yaml"), yaml).toString();
  }

  private static CommandUnderTest apply(String yaml, String options) throws IOException {
    return nodes.run("apply " + write(yaml) + options);
  }

  private static String export() throws IOException {
    return nodes.run("export").requireSuccess().out();
  }

  @Test
  void aFileIsAppliedOnceAndExportedAgain() throws Exception {
    assertThat(apply(SHOP, "").requireSuccess().out())
        .isEqualTo(
            """
            + topic orders: partitions 2, replication-factor 1, retention.ms 86400000, min.cleanable.dirty.ratio 0.50
            + user bob: SCRAM-SHA-256, SCRAM-SHA-512
            + ACL for User:bob: allow read on topic orders
            + ACL for User:bob: allow write on topic orders
            + quota for user bob: producer_byte_rate 1000000
            Made 5 changes.
            """);

    CommandUnderTest second = apply(SHOP, " --fail-on-drift").requireSuccess();
    assertThat(second.out()).isEqualTo(NOTHING_TO_CHANGE);
    assertThat(second.err()).doesNotContain("not compared");
    assertThat(export())
        .contains(
            """
            topics:
              orders:
                partitions: 2
                replication-factor: 1
            """,
            """
              bob:
                password-env: PASSWORD_BOB
                mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]
            acls:
              - principal: User:bob
                topic: orders
                operations: [read, write]
            quotas:
              - user: bob
                producer_byte_rate: 1000000
            """);
    CommandUnderTest exported = nodes.run("apply -" + EVERYTHING, export()).requireSuccess();
    assertThat(exported.out()).isEqualTo(NOTHING_TO_CHANGE);
    assertThat(exported.err()).contains("the variable PASSWORD_BOB is not set");
  }

  @Test
  void aDryRunChangesNothingAndCanFailOnDrift() throws Exception {
    String before = export();

    assertThat(apply(SHOP, " --dry-run").requireSuccess().out())
        .endsWith("Found 5 changes, and made none.\n");
    CommandUnderTest drift = apply(SHOP, " --fail-on-drift --format json");

    assertThat(drift.exitCode()).isEqualTo(ExitCodes.DRIFT);
    assertThat(drift.json().get("applied").asBoolean()).isFalse();
    assertThat(drift.json().get("changes").findValuesAsText("kind"))
        .containsExactly("topics", "users", "acls", "acls", "quotas");
    assertThat(export()).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          retention.ms: 86400000  | retention.ms: 7d        | Invalid value 7d
          retention.ms: 86400000  | retension.ms: 1         | did you mean retention.ms?
          replication-factor: 1   | replication-factor: 3   | topic orders:
          bob.password            | missing.password        | there is no file
          principal: User:bob     | principal: bob          | cluster.yaml:12: the principal 'bob'
          topic: orders           | topic: orders*          | would be taken literally
          topic: orders           | group: orders           | 'write' is not an operation on a group
          topic: orders           | topic: orders, audit    | write them as a list
          - user: bob             | - user: '*'             | default-user: true
          byte_rate: 1000000      | byte_rate: 0            | must be greater than 0
          """)
  void oneMistakeKeepsEveryChangeFromBeingMade(String good, String bad, String message)
      throws Exception {
    String before = export();

    CommandUnderTest result = apply(SHOP.replace(good, bad), "");

    assertThat(result.err()).contains(message, "Nothing was changed.");
    assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(export()).isEqualTo(before);
  }

  @Test
  void aChangeThatDropsRecordsNeedsAFlag() throws Exception {
    apply(SHOP, "").requireSuccess();
    String before = export();
    String shorter = SHOP.replace("86400000", "3600000").replace("partitions: 2", "partitions: 3");

    CommandUnderTest refused = apply(shorter, "");
    assertThat(refused.out()).contains("retention.ms 86400000 -> 3600000 (can drop records)");
    assertThat(refused.err()).contains("--allow-data-loss");
    assertThat(refused.exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(apply("topics: {}", " --prune topics").out())
        .contains("- topic orders (can drop records)");
    assertThat(export()).isEqualTo(before);

    apply(shorter, " --allow-data-loss").requireSuccess();
    assertThat(export()).contains("retention.ms: 3600000", "partitions: 3");
    assertThat(apply(SHOP, "").err()).contains("has 3 partitions, and none can be removed");
    apply(shorter.replace("3600000", "-1"), "").requireSuccess();
  }

  @Test
  void onlyTheNamedKindsArePruned() throws Exception {
    apply(SHOP, "").requireSuccess();
    String before = export();
    String empty = "{topics: {orders: }, users: {alice: }, acls: [], quotas: []}";

    assertThat(apply(empty, "").requireSuccess().err())
        .contains("--prune configs", "--prune users: bob.", "--prune acls", "--prune quotas");
    assertThat(apply("topics: {}\nacls:\n", " --prune acls").err()).contains("write 'acls: []'");
    assertThat(export()).isEqualTo(before);

    assertThat(apply(empty, " --prune users,acls").requireSuccess().err())
        .contains("User admin stays");
    assertThat(export()).contains("acls: []", "retention.ms", "user: bob").doesNotContain("  bob:");
  }

  @Test
  void aChangedPasswordIsNoticedAndSet() throws Exception {
    Path password = Files.writeString(directory.resolve("other.password"), "first");
    String yaml = "users: {carol: {password-file: other.password}}";
    apply(yaml, "").requireSuccess();

    Files.writeString(password, "second");

    assertThat(apply(yaml, "").requireSuccess().out())
        .isEqualTo("~ user carol: password\nMade 1 change.\n");
    Await.until(
        "the new password", () -> apply(yaml, " --fail-on-drift").exitCode() == ExitCodes.OK);
  }

  @Test
  void missingPermissionsAreFoundBeforeTheFirstChange() throws Exception {
    apply(
            """
            acls:
              - {principal: User:alice, cluster: true, operations: [describe, describe-configs]}
              - {principal: User:alice, topic: ord, prefixed: true, operations: all}
            """,
            "")
        .requireSuccess();
    String before = export();

    assertThat(nodes.runAs("alice", "apply " + write(SHOP), "").err())
        .contains("may not change ACLs and users", "tidemark acl add --principal User:alice");
    assertThat(nodes.runAs("alice", "apply " + write("topics: {orders: , other: }"), "").err())
        .contains("topic other: the ACLs do not allow");
    assertThat(export()).isEqualTo(before);
    nodes.runAs("alice", "apply " + write("topics: {orders: }"), "").requireSuccess();
  }

  @Test
  void aTopicThatExistsButIsHiddenIsNotReportedAsCreated() throws Exception {
    apply(
            "{topics: {team: }, acls: [{principal: User:alice, topic: team, operations: create}]}",
            "")
        .requireSuccess();

    CommandUnderTest result =
        nodes.runAs("alice", "apply " + write("topics: {team: {partitions: 4}}"), "");

    assertThat(result.err()).contains("may not describe it", "Nothing was changed.");
  }

  @Test
  void aUserLocksItselfOutNeitherByPruningNorByADenialInTheSameFile() throws Exception {
    apply(
            "{topics: {audit: }, acls: [{principal: User:alice, cluster: true, topic: audit, operations: all}]}",
            "")
        .requireSuccess();
    String file =
        write(
            """
            topics: {audit: {configs: {retention.ms: -1}}}
            acls: [{principal: 'User:*', topic: audit, operations: alter-configs, deny: true}]
            """);

    assertThat(nodes.runAs("alice", "apply --prune acls " + file, "").requireSuccess().err())
        .contains("User:alice stay");

    nodes.runAs("alice", "apply --fail-on-drift --prune acls " + file, "").requireSuccess();
  }

  @Test
  void aMissingPasswordFileFailsADriftCheck() throws Exception {
    assertThat(apply("users: {alice: {password-file: missing}}", " --fail-on-drift").exitCode())
        .isEqualTo(ExitCodes.FAILURE);
  }

  @Test
  void theConfigsThatTheControllerManagesForQuorumCommitAreNoDrift(@TempDir Path other)
      throws Exception {
    try (LocalNodes three = new LocalNodes(other, 1)) {
      three.start(1, 2, 3);
      for (int slack : List.of(1, 0)) {
        String file =
            "topics: {q: {replication-factor: 3, configs: {tidemark.commit.slack: %d}}}"
                .formatted(slack);
        three.run("apply -", file).requireSuccess();
        Await.until(
            "the end of the switch",
            () -> !three.run("config describe --topic q").out().contains("draining=true"));

        three
            .run("apply - --fail-on-drift" + (slack > 0 ? " --prune configs" : ""), file)
            .requireSuccess();
      }
    }
  }
}
