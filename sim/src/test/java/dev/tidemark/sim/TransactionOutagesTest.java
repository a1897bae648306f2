package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TransactionOutagesTest {
  static LongStream seeds() {
    return LongStream.rangeClosed(1, 8L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void transactionsOnUnsyncedTopicsRecoverFromPowerOutages(long seed) throws IOException {
    assertThat(new TransactionOutages(seed, null).run()).isEmpty();
  }
}
