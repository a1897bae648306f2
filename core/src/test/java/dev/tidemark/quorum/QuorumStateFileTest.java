package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class QuorumStateFileTest {
  private static final String DIRECTORY_ID = "J8aAPcfLQt2bqs1JT_rMgQ";
  private static final String STORED =
      "{'leaderId':-1,'leaderEpoch':57,'votedId':2,'votedDirectoryId':'"
          + DIRECTORY_ID
          + "','data_version':1}";

  private final Directory directory = new VirtualDisk(1).root();

  private QuorumStateFile.Content read(String json) throws IOException {
    directory.writeAtomically(
        QuorumStateFile.FILE, json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    return QuorumStateFile.read(directory).orElseThrow();
  }

  @Test
  void readsTheStoredFormat() throws IOException {
    assertThat(read(STORED))
        .isEqualTo(new QuorumStateFile.Content(-1, 57, 2, Uuid.fromString(DIRECTORY_ID)));
  }

  @Test
  void skipsNestedFieldsAndDefaultsMissingOnes() throws IOException {
    assertThat(read("{'currentVoters': [{'leaderId': 9}],\n 'leaderEpoch': 3}"))
        .isEqualTo(new QuorumStateFile.Content(-1, 3, -1, Uuid.ZERO_UUID));
  }

  @Test
  void aTruncatedFileIsNotTakenForAnOlderEpochOrAMissingVote() {
    for (int length = 0; length < STORED.length(); length++) {
      assertDamaged(STORED.substring(0, length));
    }
  }

  @Test
  void rejectsValuesOfTheWrongType() {
    List.of("[]", "{}", "{'leaderEpoch':1.5}", "{'leaderEpoch':1,'votedId':[2]}")
        .forEach(this::assertDamaged);
  }

  private void assertDamaged(String json) {
    assertThatThrownBy(() -> read(json), "%s", json)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("quorum-state is damaged");
  }
}
