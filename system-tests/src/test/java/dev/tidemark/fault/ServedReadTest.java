package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.ServedRead.Level;
import dev.tidemark.fault.Writer.Acknowledged;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServedReadTest {
  private static final long MS = 1_000_000;

  /** Offset 3 is acknowledged last, as happens with several producers. */
  private static final List<Acknowledged> HISTORY =
      List.of(
          new Acknowledged(0, 3, "b-0", 950 * MS),
          new Acknowledged(0, 4, "a-0", 100 * MS),
          new Acknowledged(0, 5, "a-1", 900 * MS),
          new Acknowledged(0, 6, "a-2", 1001 * MS),
          new Acknowledged(1, 9, "a-0", 100 * MS));

  @ParameterizedTest
  @CsvSource({
    "BOUNDED, -1, -1, 5",
    "BOUNDED, -1, 60, 6",
    "EVENTUAL, -1, 500, 5",
    "SESSION, 2, -1, 3",
    "BY_LEASE, -1, -1, 6",
    "BY_ROUND, -1, -1, 6"
  })
  void aReadIsStaleExactlyBelowTheHighWatermarkThatItPromises(
      Level level, long tokenOffset, long stalenessMs, long needed) {
    for (long highWatermark : List.of(needed - 1, needed)) {
      var read =
          new ServedRead(1, 0, level, 1000 * MS, tokenOffset, highWatermark, stalenessMs, Map.of());
      assertThat(ServedRead.violations(List.of(read), HISTORY))
          .hasSize(highWatermark < needed ? 1 : 0);
    }
  }
}
