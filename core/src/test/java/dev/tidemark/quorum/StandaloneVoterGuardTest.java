package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A single voter that receives requests from a supposed other leader or candidate. */
class StandaloneVoterGuardTest {
  private static final String TOPIC = Topic.CLUSTER_METADATA_TOPIC_NAME;

  private static ApiMessage begin(Uuid directoryId, int epoch) {
    var partition =
        new BeginQuorumEpochRequestData.PartitionData()
            .setVoterDirectoryId(directoryId)
            .setLeaderId(2)
            .setLeaderEpoch(epoch);
    var topic = new BeginQuorumEpochRequestData.TopicData().setTopicName(TOPIC);
    var request =
        new BeginQuorumEpochRequestData()
            .setClusterId(QuorumCluster.CLUSTER)
            .setVoterId(1)
            .setTopics(List.of(topic.setPartitions(List.of(partition))));
    request
        .leaderEndpoints()
        .add(
            new BeginQuorumEpochRequestData.LeaderEndpoint()
                .setName(QuorumMember.LISTENER)
                .setHost("n2")
                .setPort(QuorumMember.PORT));
    return request;
  }

  private static ApiMessage end(int epoch) {
    var partition =
        new EndQuorumEpochRequestData.PartitionData().setLeaderId(2).setLeaderEpoch(epoch);
    var topic = new EndQuorumEpochRequestData.TopicData().setTopicName(TOPIC);
    var request =
        new EndQuorumEpochRequestData().setTopics(List.of(topic.setPartitions(List.of(partition))));
    request
        .leaderEndpoints()
        .add(
            new EndQuorumEpochRequestData.LeaderEndpoint()
                .setName(QuorumMember.LISTENER)
                .setHost("n2")
                .setPort(QuorumMember.PORT));
    return request;
  }

  private static ApiMessage vote(int epoch) {
    var partition = new VoteRequestData.PartitionData().setReplicaId(2).setReplicaEpoch(epoch);
    var topic = new VoteRequestData.TopicData().setTopicName(TOPIC);
    return new VoteRequestData()
        .setVoterId(-1)
        .setTopics(List.of(topic.setPartitions(List.of(partition))));
  }

  @ParameterizedTest
  @CsvSource({
    "another directory, 9",
    "begin, 9",
    "begin, 2147483647",
    "end, 2147483647",
    "vote, 2147483647"
  })
  void aClaimNeitherStopsNorDeposesTheVoter(String claim, int epoch) throws IOException {
    QuorumCluster cluster = new QuorumCluster(1, 1, 1);
    cluster.startAll();
    QuorumMember voter = cluster.awaitActive();
    List<Leadership> before = List.copyOf(voter.leaderChanges());
    ApiMessage request =
        switch (claim) {
          case "another directory" -> begin(new Uuid(9, 9), epoch);
          case "begin" -> begin(QuorumMember.directoryId(1), epoch);
          case "end" -> end(epoch);
          default -> vote(epoch);
        };
    List<ApiMessage> responses = new ArrayList<>();

    voter.run(() -> voter.log().handle((short) 1, request, responses::add));
    cluster.scheduler.runForMs(10_000);

    assertThat(cluster.append(voter, "later", 5_000)).isTrue();
    assertThat(voter.leaderChanges()).isEqualTo(before);
    assertThat(responses).hasSize(1);
  }
}
