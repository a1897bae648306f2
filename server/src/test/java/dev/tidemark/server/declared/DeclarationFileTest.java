package dev.tidemark.server.declared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeclarationFileTest {
  private static Declaration parse(String text) throws DeclarationException {
    return DeclarationFile.parse(text, "f.yaml", Path.of("dir"));
  }

  @Test
  void scalarsStayAsTheyWereWritten() throws Exception {
    Declaration file =
        parse(
            """
            topics:
              no:
              007:
                configs: {retention.ms: 010, cleanup.policy: [compact, delete]}
              1e3: {}
              null:
            """);

    assertThat(file.topics()).containsOnlyKeys("no", "007", "1e3", "null");
    assertThat(file.topics().get("007").configs())
        .isEqualTo(Map.of("retention.ms", "010", "cleanup.policy", "compact,delete"));
    assertThat(file.sections()).containsExactly(Kind.TOPICS);
  }

  @Test
  void topicsShareValuesThroughAnchors() throws Exception {
    Declaration file =
        parse(
            """
            ---
            x-usual: &usual
              partitions: 6
              replication-factor: 3
            topics:
              a: *usual
              b:
                partitions: 12
                <<: *usual
            """);

    assertThat(file.topics().values())
        .containsExactly(new DeclaredTopic(6, 3, Map.of()), new DeclaredTopic(12, 3, Map.of()));
  }

  @Test
  void anAclEntryStandsForEveryCombination() throws Exception {
    Declaration file =
        parse(
            """
            acls:
              - principal: [User:a, User:b]
                topic: [x, y]
                group: g
                operations: READ, DescribeConfigs
            """);

    assertThat(file.acls()).hasSize(12);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          `# nothing`                                 | f.yaml is empty
          topics: {}~---~acls: []                     | f.yaml:3: a second document
          topic:~  a:                                 | f.yaml:1: the file cannot have 'topic'; did you mean topics?
          topics:~  a:~  a:                           | f.yaml:3: a is on line 2 already
          topics:~  - name: a                         | f.yaml:1: topics must have indented lines
          topics:~  a:~    partitions:3               | f.yaml:2: a must have indented lines
          topics:~  a:~    replicationFactor: 3       | did you mean replication-factor?
          topics:~  a:~    partitions: 1,000          | f.yaml:3: partitions must be a number from 1
          topics:~  a:~    partitions:                | f.yaml:3: partitions needs one value
          topics:~  a:~    retention.ms: 1            | check its indentation, or use partitions
          topics:~  a:~  partitions: 3                | f.yaml:3: partitions must have indented lines
          topics:~  a.b:~  a_b:                       | a_b collides with a.b
          topics:~  a b:                              | f.yaml:2: Topic name is invalid
          topics:~  __consumer_offsets:               | created by the brokers
          topics:~\ta:                                | not tabs
          topics: {a: {configs: {tidemark.restore: x}}} | set by Tidemark itself
          topics: &a {<<: *a}                         | form a cycle
          users:~  a:~    password: hunter2           | must not be in this file
          users:~  a:~    password: "hunter2~         | not valid YAML
          users:~  a:~    password-env: $hunter2      | without $ or braces
          users:~  a:~    password-env: !secret A     | the tag !secret
          users:~  a:~    mechanisms: PLAIN           | SCRAM-SHA-256, SCRAM-SHA-512 or both
          acls:~  - topic: *                          | write '*' in quotes
          acls:~  - {topic: a, operations: read}      | an ACL needs a principal
          acls:~  - {topic: a, operations: any}       | 'any' is not an operation
          acls:~  - {topic: a, denny: true}           | did you mean deny?
          quotas:~  - {user: a, producer_byte_rate: 1MB} | without a unit
          quotas:~  - {producer_byte_rate: 1}         | a quota needs a user
          """)
  void aMistakeIsReportedWithItsLineAndNoPassword(String lines, String message) {
    assertThatThrownBy(() -> parse(lines.replace('~', '\n')))
        .isInstanceOf(DeclarationException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void allMistakesAreReportedTogether() {
    assertThatThrownBy(() -> parse("topics:\n  a: {x: 1}\n  b: {y: 1}\nacls: 3\n"))
        .hasMessageContainingAll("f.yaml:2", "f.yaml:3", "f.yaml:4");
  }

  @Test
  void deepNestingAndNestedMergesAreBounded() throws Exception {
    assertThatThrownBy(() -> parse("topics: " + "[".repeat(20_000)))
        .isInstanceOf(DeclarationException.class);

    StringBuilder text = new StringBuilder("x-0: &a0 {partitions: 2}\n");
    for (int i = 1; i < 19; i++) {
      text.append("x-%d: &a%1$d {<<: [%s]}\n".formatted(i, ("*a" + (i - 1) + " ,").repeat(20)));
    }
    assertThat(parse(text + "topics: {t: *a18}").topics().get("t").partitions()).isEqualTo(2);
  }

  @Test
  void anyNameSurvivesAnExport() throws Exception {
    List<String> parts =
        List.of(
            "a", "No", "null", "~", "*", ":", " ", "#", ",", "-", "0", ".", "'", "\"", "\\", "\n",
            "\t", "é", "[", "{", "&", "!", "%", "@", "<<", "\u0001", "\u0085");
    Random random = new Random(81);
    for (int round = 0; round < 2_000; round++) {
      StringBuilder text = new StringBuilder();
      random.ints(1 + random.nextInt(3), 0, parts.size()).forEach(i -> text.append(parts.get(i)));
      String name = text.toString();
      var acl =
          new AclBinding(
              new ResourcePattern(ResourceType.GROUP, name, PatternType.PREFIXED),
              new AccessControlEntry(
                  "User:" + name, "::1", AclOperation.READ, AclPermissionType.DENY));
      var cluster =
          new Declaration(
              Set.of(Kind.USERS, Kind.ACLS, Kind.QUOTAS),
              Map.of(),
              Map.of(name, new DeclaredUser(Set.of(ScramMechanism.SCRAM_SHA_256), 5_000, null)),
              Map.of(acl, ""),
              Map.of(
                  new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, name)),
                  Map.of("request_percentage", 12.5)));

      String yaml = DeclarationText.of(cluster);
      Declaration read = parse(yaml);

      assertThat(read.acls()).as(yaml).containsOnlyKeys(acl);
      assertThat(read.users()).as(yaml).containsOnlyKeys(name);
      assertThat(read.quotas()).as(yaml).isEqualTo(cluster.quotas());
    }
  }
}
