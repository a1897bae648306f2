package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.HeapBudget;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Groups that were unused for over a week make room when the coordinator's heap is short. */
class AbandonedGroupsTest extends ShareGroupFixture {
  private ShareClient leaker;
  private int leaked;

  @BeforeEach
  void startWithASmallHeap() throws IOException {
    start(3, Map.of());
    cluster.broker(1).limitHeap(new HeapBudget(1 << 20));
    restartCoordinator();
    leaker = new ShareClient(cluster, "leaker", "t");
  }

  private void restartCoordinator() {
    restart();
    cluster.runForMs(10_000); // until it is in the ISRs again
    cluster.elect("t");
    cluster.elect(Topic.GROUP_METADATA_TOPIC_NAME);
    cluster.runForMs(2_000);
  }

  private Errors addShareGroup() {
    return leaker.inGroup("leaked " + leaked++).reset(0);
  }

  private void fillTheHeap() {
    leaker.until(this::addShareGroup, Errors.NONE::equals);
    leaker.until(this::addShareGroup, Errors.COORDINATOR_NOT_AVAILABLE::equals);
  }

  private void passDays(int days, int... nodes) {
    for (int node : nodes) {
      cluster.broker(node).machine().clock().jumpWallMs(Duration.ofDays(days).toMillis());
    }
    cluster.runForMs(61_000); // the pause between two searches
  }

  @Test
  void abandonedShareGroupsMakeRoomAlsoAfterARestart() {
    fillTheHeap();
    passDays(5, 1, 2, 3, 4);
    restartCoordinator();
    passDays(3, 1, 2, 3, 4);

    leaker.until(this::addShareGroup, Errors.NONE::equals);

    assertThat(leaker.inGroup("leaked 1").progress(1)).isEmpty();
  }

  @Test
  void aShareGroupCountsItsAgeFromItsLastMember() {
    ShareClient worker = member("a");
    fillTheHeap();
    for (int node = 1; node <= 4; node++) {
      cluster.broker(node).machine().clock().jumpWallMs(Duration.ofDays(8).toMillis());
    }
    cluster.runForMs(10_000);
    worker.leave();
    cluster.runForMs(61_000);

    leaker.until(this::addShareGroup, Errors.NONE::equals);

    assertThat(worker.progress(1)).isNotEmpty();
  }

  @Test
  void theCoordinatorsWrongClockExpiresNothing() {
    GroupFailoverTest.commitOnceLoaded(cluster, 1, 41);
    fillTheHeap();
    passDays(8, 1);

    addShareGroup();
    cluster.runForMs(2_000);

    assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(41L);
    assertThat(leaker.inGroup("leaked 1").progress(1)).isNotEmpty();
  }
}
