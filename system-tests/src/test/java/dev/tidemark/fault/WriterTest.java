package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.check.PartitionHistory;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriterTest {
  @Test
  void recordsAcknowledgedWithoutAnOffsetDoNotClashButMustBeInTheLog() {
    PartitionHistory history = new PartitionHistory(0);

    new Writer.Acknowledged(0, -1, "a-1").addTo(history);
    new Writer.Acknowledged(0, -1, "a-2").addTo(history);

    assertThat(history.verify(List.of())).hasSize(2).allMatch(one -> one.contains("lost-write"));
  }
}
