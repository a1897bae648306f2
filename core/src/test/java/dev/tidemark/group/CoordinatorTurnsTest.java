package dev.tidemark.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.VirtualClock;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The coordinator leaves the shard to other work between its slow events. */
class CoordinatorTurnsTest {
  private static final int REQUESTS = 17;
  private static final long EACH_MS = 15;

  private final CoordinatorFixture node = new CoordinatorFixture(1);
  private final VirtualClock clock = (VirtualClock) node.shard.clock();

  private void assertOnePerEvent() {
    long startMs = clock.monotonicMs();
    for (long beforeMs = startMs; node.shard.runNext(); beforeMs = clock.monotonicMs()) {
      assertThat(clock.monotonicMs() - beforeMs).isLessThanOrEqualTo(EACH_MS);
    }
    assertThat(clock.monotonicMs() - startMs).isEqualTo(REQUESTS * EACH_MS);
  }

  @Test
  void slowFetchesDoNotShareAnEvent() {
    for (int i = 0; i < REQUESTS; i++) {
      var _ = node.fetch().thenRun(() -> clock.advanceMs(EACH_MS));
    }

    assertOnePerEvent();
  }

  @Test
  void aRequestThatIsQueuedAtAShutdownGetsARetriableError() {
    var queued = node.join("g", List.of("t0"));

    node.groups.stop();

    assertThat(Errors.forCode(queued.getNow(null).errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
  }

  @Test
  void slowResponsesOfOneDetourDoNotShareAnEvent() {
    for (int i = 0; i < REQUESTS; i++) {
      var _ =
          node.groups
              .coordinator()
              .describeGroups(CoordinatorFixture.context(ApiKeys.DESCRIBE_GROUPS), List.of("g"))
              .thenRun(() -> Detour.onShard(() -> clock.advanceMs(EACH_MS)));
    }

    assertOnePerEvent();
  }
}
