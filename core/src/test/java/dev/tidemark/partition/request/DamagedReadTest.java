package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An HTTP client gets decoded records, so the broker has to do the checks that a consumer would.
 */
class DamagedReadTest {
  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);

  /** In the base offset, the leader epoch, the magic, the producer id and a record. */
  @ParameterizedTest
  @ValueSource(ints = {2, 15, 16, 45, 68})
  void aReadOfADamagedBatchFails(int damagedByte) throws IOException {
    SimBroker broker = SimBroker.formatted(disk, clock);
    SimClient client = new SimClient(broker, clock);
    client.create("events");
    for (int i = 0; i < 3; i++) {
      assertThat(client.produce("events", 1)).isEqualTo(Errors.NONE);
    }
    var all =
        new ContractRead("events", 0, 0, 10_000, ContractRead.UNBOUNDED, null, false, false, 100);
    int batchBytes = ((RecordResult.Served) broker.read(all)).batches().remaining() / 3;

    disk.rot("data/events-0/00000000000000000000.log", batchBytes + damagedByte);

    assertThat(broker.read(all))
        .isInstanceOfSatisfying(
            RecordResult.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR));
  }
}
