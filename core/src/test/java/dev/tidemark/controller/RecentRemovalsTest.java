package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.liveness.RecentRemovals;
import dev.tidemark.virtual.FakeShard;
import org.junit.jupiter.api.Test;

class RecentRemovalsTest {
  private final FakeShard shard = new FakeShard();
  private final RecentRemovals removals =
      new RecentRemovals(ControlledCluster.DEFAULTS, shard.clock());

  @Test
  void aSnapshotMayHideTheDeletionOfAnyNameUntilNoLeaseCanCoverIt() {
    removals.onTopicDeleted("early", 5);
    removals.onSnapshot(7);
    removals.onTopicDeleted("late", 9);

    assertThat(removals.deletionOffset("early")).isEqualTo(7);
    assertThat(removals.deletionOffset("any")).isEqualTo(7);
    assertThat(removals.deletionOffset("late")).isEqualTo(9);

    shard.advance(10 * ControlledCluster.SESSION_MS);
    assertThat(removals.deletionOffset("any")).isEqualTo(RecentRemovals.NONE);
    assertThat(removals.deletionOffset("late")).isEqualTo(RecentRemovals.NONE);
  }

  @Test
  void aNameThatIsEvictedStillWaits() {
    for (int i = 0; i <= RecentRemovals.MAX_TOPICS; i++) {
      removals.onTopicDeleted("t" + i, 100 + i);
    }

    assertThat(removals.deletionOffset("t0")).isEqualTo(100);
  }
}
