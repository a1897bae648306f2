package dev.tidemark.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.partition.request.ConsumerFetch;
import dev.tidemark.partition.request.FetchReader;
import dev.tidemark.partition.request.FetchResult;
import dev.tidemark.partition.request.LocalPartitions;
import dev.tidemark.partition.request.PartitionFetch;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.shard.ShardPlacement.Share;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads of the partitions that a fetch session caches. */
class IncrementalFetchTest {
  private static final int BETTER_REPLICA = 2;
  private static final short SESSION_VERSION = 17;

  private final LocalPartitions local = new LocalPartitions();
  private final PartitionRouter router = local.router((of, offset, rack) -> BETTER_REPLICA);
  private final FetchSessions sessions =
      new FetchSessions(10, Share.ALL, local.shard.clock(), new SeededRandomness(1));
  private PartitionLeader leader;

  @BeforeEach
  void host() throws IOException {
    leader = local.open(0, 3);
  }

  /** Returns the list that receives the result. */
  private List<FetchResult> fetch(FetchSession session, String rack, int maxWaitMs) {
    List<FetchResult> results = new ArrayList<>();
    List<PartitionFetch> positions =
        session.inOrder().stream().map(FetchedPartition::position).toList();
    router.fetch(
        new ConsumerFetch(
            new FetchReader(false, SESSION_VERSION, rack, false, FetchReader.Purpose.RECORDS),
            positions,
            1,
            500,
            maxWaitMs),
        results::add,
        Assertions::fail);
    return results;
  }

  private FetchSession newSession() {
    FetchRequestData first =
        new FetchRequestData()
            .setSessionEpoch(0)
            .setTopics(
                List.of(
                    new FetchTopic()
                        .setTopicId(LocalPartitions.TOPIC)
                        .setPartitions(
                            List.of(
                                new FetchPartition()
                                    .setPartition(0)
                                    .setPartitionMaxBytes(500)
                                    .setCurrentLeaderEpoch(3)))));
    return Objects.requireNonNull(sessions.lookUp(first, SESSION_VERSION).session());
  }

  @Test
  void anIncrementalFetchIsFencedEvenIfItNamesNoPartition() throws Exception {
    // KAFKA-9338
    FetchSession session = newSession();
    assertThat(fetch(session, "", 0).get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.NONE.code());

    leader.onCommitted(new CommittedPartition(1, 4, 4, List.of(1), List.of(1)));
    FetchRequestData next =
        new FetchRequestData().setSessionId(session.id()).setSessionEpoch(1).setTopics(List.of());
    FetchSession again = Objects.requireNonNull(sessions.lookUp(next, SESSION_VERSION).session());
    assertThat(fetch(again, "", 0).get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
  }

  @Test
  void everyResponseOfASessionReturnsThePreferredReadReplicaAtOnce() {
    // KAFKA-8443, KAFKA-13767
    FetchSession session = newSession();
    for (int fetch = 0; fetch < 3; fetch++) {
      List<FetchResult> results = fetch(session, "rack", 100);
      assertThat(results).as("fetch %d", fetch).hasSize(1);
      FetchResponseData answer = session.respond(session.inOrder(), results.get(0), fetch > 0);
      assertThat(answer.responses()).as("fetch %d", fetch).hasSize(1);
      PartitionData part = answer.responses().get(0).partitions().get(0);
      assertThat(part.preferredReadReplica()).as("fetch %d", fetch).isEqualTo(BETTER_REPLICA);
    }
    List<FetchResult> here = fetch(session, "", 100);
    assertThat(here).isEmpty();
    local.shard.advance(100);
    assertThat(session.respond(session.inOrder(), here.get(0), true).responses())
        .as("without a hint")
        .isEmpty();
  }
}
