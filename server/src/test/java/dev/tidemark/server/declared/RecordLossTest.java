package dev.tidemark.server.declared;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordLossTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          delete         | retention.ms                   | 100   | 99             | true
          delete         | retention.ms                   | 100   | 101            | false
          delete         | retention.ms                   | 100   | -1             | false
          delete         | retention.ms                   | 100   |                | true
          delete         | retention.bytes                | -1    | 1000000        | true
          compact        | retention.ms                   | 100   | 99             | false
          compact        | min.compaction.lag.ms          | 100   | 0              | true
          compact,delete | delete.retention.ms            | 100   | 99             | true
          delete         | delete.retention.ms            | 100   | 99             | false
          delete         | cleanup.policy                 |       | compact        | true
          compact        | cleanup.policy                 |       | delete,compact | true
          compact        | cleanup.policy                 |       |                | true
          compact,delete | cleanup.policy                 |       | compact        | false
          delete         | unclean.leader.election.enable | false | TRUE           | true
          delete         | unclean.leader.election.enable | true  | false          | false
          delete         | remote.storage.enable          | true  | false          | true
          delete         | remote.storage.enable          | true  |                | true
          delete         | remote.storage.enable          | false | true           | false
          delete         | local.retention.ms             | 100   | 99             | false
          delete         | tidemark.retention.time        | arrival | record       | true
          delete         | tidemark.retention.time        | arrival |              | true
          delete         | tidemark.retention.time        | record | arrival       | false
          compact        | tidemark.retention.time        | arrival | record       | false
          delete         | max.message.bytes              | 100   | 99             | false
          """)
  void aChangeDropsRecordsIfItKeepsFewer(
      String policy, String key, String before, String after, boolean drops) {
    Map<String, String> effective = new HashMap<>(Map.of("cleanup.policy", policy));
    effective.putIfAbsent(key, before);

    assertThat(RecordLoss.canFollow(key, after, effective)).isEqualTo(drops);
  }
}
