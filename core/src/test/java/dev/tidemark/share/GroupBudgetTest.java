package dev.tidemark.share;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.share.GroupBudget.Holder;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupBudgetTest {
  private final GroupBudget budget = new GroupBudget(1_024);

  private int takeAll(String group) {
    return takeAll(new Holder(group, group));
  }

  private int takeAll(Holder holder) {
    int taken = 0;
    for (; taken < 10_000 && budget.admits(holder, 1); taken++) {
      budget.add(holder, 1);
    }
    return taken;
  }

  @Test
  void eachFurtherGreedyGroupLeavesHalfOfTheReserve() {
    assertThat(Stream.of("a", "b", "c", "a").map(this::takeAll)).containsExactly(1_024, 128, 64, 0);
  }

  @Test
  void anOversizedBatchLeavesTheReserveAndIsForgottenOnceFinished() {
    budget.add(new Holder("a", "a"), 5_000);
    assertThat(takeAll("b")).isEqualTo(128);

    budget.add(new Holder("a", "a"), -5_000);

    assertThat(takeAll("b")).isEqualTo(1_024 - 128);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 500})
  void aClientWithManyGroupsLeavesAQuarterOfTheReserve(int batch) {
    for (int i = 0; i < 10_000 && budget.admits(new Holder("g" + i, "greedy"), 1); i++) {
      budget.add(new Holder("g" + i, "greedy"), batch);
    }

    assertThat(budget.total()).isLessThan(1_280 - 64 + batch);
    assertThat(takeAll("other")).isEqualTo(32);
  }

  @Test
  void greedyGroupsBehindOneProxyEachLeaveHalfOfItsPartOfTheReserve() {
    assertThat(Stream.of("a", "b", "c", "d", "a").map(group -> takeAll(new Holder(group, "proxy"))))
        .containsExactly(1_024, 96, 48, 24, 0);
  }

  @Test
  void aGroupGainsNothingFromMoreClients() {
    assertThat(Stream.of("x", "y").map(client -> takeAll(new Holder("a", client))))
        .containsExactly(1_024, 0);
  }
}
