package dev.tidemark.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OutageTest {
  @Test
  void theReplaysInALogAreSummed() {
    String log =
        """
        INFO Replayed 1000 bytes of the journal into 50 partitions of /my data in 30 ms
        INFO Loaded 100 logs in 7 ms
        INFO Replayed 200 bytes of the journal into 50 partitions of /my data in 4 ms
        """;
    assertThat(Outage.Replay.parse(log)).isEqualTo(new Outage.Replay(1200, 34));
    assertThat(Outage.Replay.parse("INFO Started")).isEqualTo(new Outage.Replay(0, 0));
  }
}
