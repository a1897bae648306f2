package dev.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.junit.jupiter.api.Test;

class HedgedRequestTest {
  private final List<KafkaFutureImpl<String>> requests = new ArrayList<>();
  private final List<Integer> timeoutsMs = new ArrayList<>();

  @Test
  void aHedgedCopyReplacesAFrozenBrokerWithTheRemainingTime() {
    assertThat(call(10_000, 2, () -> requests.get(1).complete("copy"))).isEqualTo("copy");
    assertThat(timeoutsMs.get(1)).isLessThan(timeoutsMs.get(0));
  }

  @Test
  void theFirstRequestStillCountsAfterItsCopyIsSent() {
    assertThat(call(10_000, 2, () -> requests.get(0).complete("first"))).isEqualTo("first");
  }

  @Test
  void anErrorEndsTheCallWithoutACopy() {
    KafkaException denied = new KafkaException("denied");

    assertThatThrownBy(() -> call(10_000, 1, () -> requests.get(0).completeExceptionally(denied)))
        .isSameAs(denied);
    assertThat(requests).hasSize(1);
  }

  @Test
  void onlyTheDeadlineTimesTheCallOut() {
    Runnable timeOut = () -> requests.get(0).completeExceptionally(new TimeoutException("request"));

    assertThatThrownBy(() -> call(250, 1, timeOut))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("250 ms waiting for the leader");
    assertThat(requests).hasSizeLessThanOrEqualTo(2);
  }

  /** Runs {@code response} once {@code count} requests have been sent. */
  private String call(long timeoutMs, int count, Runnable response) {
    return HedgedRequest.call(
        remainingMs -> {
          KafkaFutureImpl<String> request = new KafkaFutureImpl<>();
          requests.add(request);
          timeoutsMs.add(remainingMs);
          if (requests.size() == count) {
            response.run();
          }
          return request;
        },
        Deadline.after(Duration.ofMillis(timeoutMs)),
        "the leader");
  }
}
