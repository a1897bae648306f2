package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalInt;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftRequestChecksTest {
  private final RaftRequestChecks checks =
      new RaftRequestChecks(1, "C", new LeaderAndEpoch(OptionalInt.of(2), 5), id -> false);

  @ParameterizedTest
  @CsvSource({
    "2,5,C,true",
    "3,6,C,true",
    "3,4,C,true",
    "3,5,C,false",
    "3,6,D,false",
    "1,6,C,false",
    "-1,6,C,false",
    "2,5,'',false"
  })
  void aLeaderMustBeAnotherNodeWithAListenerAndTheOnlyOneOfItsEpoch(
      int leader, int epoch, String listener, boolean valid) {
    var partition =
        new BeginQuorumEpochRequestData.PartitionData().setLeaderId(leader).setLeaderEpoch(epoch);
    var request =
        new BeginQuorumEpochRequestData()
            .setTopics(
                List.of(
                    new BeginQuorumEpochRequestData.TopicData().setPartitions(List.of(partition))));
    request
        .leaderEndpoints()
        .add(new BeginQuorumEpochRequestData.LeaderEndpoint().setName(listener));

    assertThat(checks.isValid(request)).isEqualTo(valid);
  }
}
