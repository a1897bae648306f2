package dev.tidemark.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.junit.jupiter.api.Test;

class CheckpointStepsTest {
  private static final int PARTITIONS = 3_100;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);

  /** Its response waits for a checkpoint. */
  private static DeleteRecordsRequest deleteFirstRecord() {
    var topic =
        new DeleteRecordsRequestData.DeleteRecordsTopic()
            .setName("t")
            .setPartitions(
                List.of(new DeleteRecordsRequestData.DeleteRecordsPartition().setOffset(1)));
    return new DeleteRecordsRequest.Builder(
            new DeleteRecordsRequestData().setTimeoutMs(10_000).setTopics(List.of(topic)))
        .build();
  }

  @Test
  void aCheckpointOfManyUsedPartitionsTakesSeveralEvents() throws IOException {
    SimBroker broker = SimBroker.formatted(disk, clock);
    SimClient client = new SimClient(broker, clock);
    assertThat(client.create("t", PARTITIONS)).isEqualTo(Errors.NONE);
    for (int i = 0; i < PARTITIONS; i++) {
      assertThat(client.produce("t", i, Batches.plain(clock.wallMs(), "v"))).isEqualTo(Errors.NONE);
    }

    SimExchange deletion = broker.post(deleteFirstRecord());
    long mostVisits = 0;
    for (long before = broker.visits(); broker.runNext(); before = broker.visits()) {
      mostVisits = Math.max(mostVisits, broker.visits() - before);
    }

    assertThat(mostVisits).isLessThan(2_000);
    assertThat(deletion.response().errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(LogDirCheckpoint.read(disk.root().directory("data")).all())
        .hasSize(PARTITIONS)
        .allMatch(entry -> entry.highWatermark() == 1);
  }
}
