package dev.tidemark.client;

import static dev.tidemark.client.FakeCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.client.ClientConfig.Route;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class CursorTest {
  private static final Duration NO_WAIT = Duration.ZERO;
  private static final Duration LONG_WAIT = Duration.ofSeconds(10);

  private final FakePartition log = new FakePartition(new Uuid(1, 1));

  @Test
  void aPageEndsAtItsSizeLimitAndStatesTheRequiredEnd() {
    for (int i = 0; i < 4; i++) {
      log.commit("x".repeat(600_000));
    }

    Page page = read(cursor(Route.LEADER, () -> log), 0, 9, LONG_WAIT);

    assertThat(page.nextOffset()).isEqualTo(2);
    assertThat(page.highWatermark()).isEqualTo(9);
  }

  @Test
  void theFirstResponseDoesNotProveThatTheLogEnds() {
    FakePartition prefetched = log.copy();
    log.commit("a");
    Iterator<FakePartition> responses = List.of(prefetched, log).iterator();

    assertThat(read(cursor(Route.LEADER, responses::next), 0, 0, LONG_WAIT).records()).hasSize(1);
  }

  @Test
  void aReadAtTheEndOfTheLogDoesNotWait() {
    log.commit("a");

    Page page = read(cursor(Route.LEADER, () -> log), 1, 1, LONG_WAIT);

    assertThat(page.records()).isEmpty();
    assertThat(page.last().isStart()).isTrue();
  }

  @Test
  void aReplicaThatStaysBelowTheRequiredEndGivesNoPage() {
    log.commit("a");

    assertThat(read(cursor(Route.LEADER, () -> log), 0, 2, NO_WAIT)).isNull();
  }

  @Test
  void recordsThatTrickleInExtendOnlyTheWaitForTheLeader() {
    Duration wait = Duration.ofMillis(200);
    Supplier<FakePartition> trickle =
        () -> {
          Deadline.after(LONG_WAIT).backOff("a slow response");
          log.commit("a");
          return log;
        };

    assertThat(read(cursor(Route.NEAREST, trickle), 0, 15, wait)).isNull();
    assertThat(read(cursor(Route.LEADER, trickle), 0, 15, wait).records()).hasSize(15);
  }

  @Test
  void theCallsDeadlineEndsALongerWait() {
    Cursor cursor = cursor(Route.LEADER, () -> log);

    assertThatThrownBy(() -> cursor.read(0, 1, LONG_WAIT, Deadline.after(Duration.ofMillis(5))))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("records of tides-0");
  }

  private Cursor cursor(Route route, Supplier<FakePartition> fetch) {
    return new Cursor(
        new Cursor.Key(PARTITION, log.topicId(), 0, route), new FakeConsumer(fetch, 1));
  }

  private static Page read(Cursor cursor, long offset, long requiredEnd, Duration wait) {
    return cursor.read(offset, requiredEnd, wait, Deadline.after(LONG_WAIT));
  }
}
