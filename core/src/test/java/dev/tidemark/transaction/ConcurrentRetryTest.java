package dev.tidemark.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ConcurrentRetryTest {
  private static final TopicPartition PARTITION = new TopicPartition("events", 0);

  private final VirtualClock clock = new VirtualClock(0);
  private final FakeShard shard = new FakeShard(clock, 1);
  private final List<Errors> results = new ArrayList<>();
  private int requests;

  /** Returns how long the verification took. */
  private long verify(long busyUntilMs) {
    new ConcurrentRetry(
            shard,
            100,
            response -> {
              requests++;
              boolean busy = clock.monotonicMs() < busyUntilMs;
              response.accept(
                  Map.of(PARTITION, busy ? Errors.CONCURRENT_TRANSACTIONS : Errors.NONE));
            },
            last -> results.addAll(last.values()))
        .send();
    while (results.isEmpty() && clock.monotonicMs() < 1_000) {
      shard.advance(1);
    }
    return clock.monotonicMs();
  }

  @Test
  void aVerificationSucceedsSoonAfterThePreviousTransactionHasEnded() {
    assertThat(verify(20)).isBetween(20L, 25L);
    assertThat(results).containsExactly(Errors.NONE);
  }

  @Test
  void theProducerGetsTheErrorAfterTheLongestWait() {
    assertThat(verify(Long.MAX_VALUE)).isEqualTo(100);
    assertThat(results).containsExactly(Errors.CONCURRENT_TRANSACTIONS);
    assertThat(requests).isLessThan(25);
  }
}
