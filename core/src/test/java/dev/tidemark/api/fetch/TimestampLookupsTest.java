package dev.tidemark.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.junit.jupiter.api.Test;

class TimestampLookupsTest {
  private static final int PARTITIONS = 600;

  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final SimBroker broker = SimBroker.formatted(new VirtualDisk(1), clock);
  private final SimClient client = new SimClient(broker, clock);
  private final SimExchange lookup;

  TimestampLookupsTest() throws IOException {
    assertThat(client.create("t", PARTITIONS)).isEqualTo(Errors.NONE);
    for (int i = 0; i < 2 * PARTITIONS; i++) {
      client.produce("t", i / 2, Batches.plain(100 + i % 2, "v"));
    }
    broker.hold("search");
    ListOffsetsTopic topic =
        new ListOffsetsTopic()
            .setName("t")
            .setPartitions(
                IntStream.range(0, PARTITIONS)
                    .mapToObj(
                        i -> new ListOffsetsPartition().setPartitionIndex(i).setTimestamp(101))
                    .toList());
    lookup =
        broker.send(
            ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(List.of(topic))
                .build());
  }

  private List<ListOffsetsPartitionResponse> resultsAfterRelease() {
    assertThat(lookup.hasResponse()).isFalse();
    broker.release();
    return lookup.response(ListOffsetsResponse.class).data().topics().get(0).partitions();
  }

  @Test
  void theShardServesOthersWhileLookupsWaitForTheDisk() {
    assertThat(client.produce("t", 1)).isEqualTo(Errors.NONE);
    assertThat(client.latest("t")).isEqualTo(3);
    assertThat(resultsAfterRelease()).hasSize(PARTITIONS).allMatch(result -> result.offset() == 1);
  }

  @Test
  void aTopicThatIsDeletedMeanwhileReturnsNoOffset() {
    client.delete("t");
    assertThat(resultsAfterRelease())
        .hasSize(PARTITIONS)
        .allMatch(result -> result.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
  }
}
