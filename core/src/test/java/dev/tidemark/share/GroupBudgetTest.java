package dev.tidemark.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GroupBudgetTest {
  private final GroupBudget budget = new GroupBudget(1_024);

  private int takeAll(String group) {
    int taken = 0;
    for (; taken < 10_000 && budget.admits(group, 1); taken++) {
      budget.add(group, 1);
    }
    return taken;
  }

  @Test
  void eachFurtherGreedyGroupLeavesHalfOfTheReserve() {
    assertThat(Stream.of("a", "b", "c", "a").map(this::takeAll)).containsExactly(1_024, 128, 64, 0);
  }

  @Test
  void anOversizedBatchLeavesTheReserveAndIsForgottenOnceFinished() {
    budget.add("a", 5_000);
    assertThat(takeAll("b")).isEqualTo(128);

    budget.add("a", -5_000);

    assertThat(takeAll("b")).isEqualTo(1_024 - 128);
  }
}
