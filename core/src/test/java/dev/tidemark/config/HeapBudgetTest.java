package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.ProducerState;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  @Test
  void shortLivedProducersStayWithinTheirShare() throws IOException {
    VirtualClock clock = new VirtualClock(1_000_000);
    HeapBudget heap = new HeapBudget(100 << 10);
    SimBroker broker = SimBroker.formatted(new VirtualDisk(1), clock).restartedWith(heap);
    SimClient client = new SimClient(broker, clock);
    assertThat(client.create("t")).isEqualTo(Errors.NONE);

    for (int id = 0; id < 3 * heap.maxProducers(); id++) {
      assertThat(client.produce("t", 0, Batches.of(id, 0, 0, clock.wallMs(), "v")))
          .isEqualTo(Errors.NONE);
      broker.advanceMs(1_000);
      ProducerState producers = broker.leader("t").log().producers();
      assertThat((long) producers.count()).isLessThanOrEqualTo(heap.maxProducers());
      assertThat(producers.contains(id)).isTrue();
    }
  }
}
