package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final HeapBudget heap = new HeapBudget(100 << 10);
  private final SimBroker broker =
      SimBroker.formatted(new VirtualDisk(1), clock).restartedWith(heap);
  private final SimClient client = new SimClient(broker, clock);

  HeapBudgetTest() throws IOException {
    assertThat(client.create("t", 2)).isEqualTo(Errors.NONE);
  }

  private Errors produce(int partition, long producerId, int sequence) {
    return client.produce("t", partition, Batches.of(producerId, 0, sequence, clock.wallMs(), "v"));
  }

  @Test
  void theLimitOnOpenLogsFollowsTheHeapWithinBounds() {
    assertThat(new HeapBudget(64 << 20).maxOpenLogs()).isEqualTo(2_000);
    assertThat(new HeapBudget(512 << 20).maxOpenLogs()).isEqualTo(8_192);
    assertThat(HeapBudget.UNLIMITED.maxOpenLogs()).isEqualTo(10_000);
  }

  @Test
  void shortLivedProducersStayWithinTheirShare() {
    for (int id = 0; id < 3 * heap.maxProducers(); id++) {
      assertThat(produce(0, id, 0)).isEqualTo(Errors.NONE);
      broker.advanceMs(5_000);
      ProducerState producers = broker.leader("t").log().producers();
      assertThat((long) producers.count()).isLessThanOrEqualTo(heap.maxProducers());
      assertThat(producers.contains(id)).isTrue();
    }
  }

  @Test
  void atTheLimitNewProducersAreRejectedUntilOthersAreIdle() {
    long max = heap.maxProducers();
    broker.advanceMs(1_000);
    for (int id = 0; id < max; id++) {
      assertThat(produce(0, id, 0)).isEqualTo(Errors.NONE);
    }
    broker.advanceMs(120_000);

    var rejected =
        SimClient.acknowledged(client.send("t", Batches.of(max, 0, 0, clock.wallMs(), "v")));
    assertThat(Errors.forCode(rejected.errorCode()).exception())
        .isInstanceOf(RetriableException.class);
    assertThat(rejected.errorMessage())
        .contains("t-0 rejects new producers", "100 entries", "-Xmx");
    assertThat(produce(0, 0, 0)).as("a retry of the oldest producer").isEqualTo(Errors.NONE);
    assertThat(client.latest("t")).isEqualTo(max);
    assertThat(produce(0, 1, 1)).as("a known producer").isEqualTo(Errors.NONE);
    assertThat(produce(1, max, 0)).as("a partition with few producers").isEqualTo(Errors.NONE);

    broker.advanceMs(200_000);
    assertThat(produce(0, max, 0)).isEqualTo(Errors.NONE);
    assertThat(broker.leader("t").log().producers().contains(1)).isTrue();
  }

  @Test
  void theFetchBufferFollowsTheHeapAndCannotExhaustIt() {
    assertThat(fetchBufferBytes(-1)).isEqualTo(5 << 10);
    assertThat(fetchBufferBytes(0)).isZero();
    assertThat(fetchBufferBytes(10 << 10)).isEqualTo(10 << 10);
    assertThat(fetchBufferBytes(1 << 30)).isEqualTo(25 << 10);
  }

  private long fetchBufferBytes(long configured) {
    var properties = Map.of("tidemark.replica.fetch.buffer.bytes", String.valueOf(configured));
    return BrokerConfig.parse(properties, heap).replication("PLAINTEXT").fetchBufferBytes();
  }
}
