package dev.tidemark.quota;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientBudgetTest {
  private final ClientBudget budget = new ClientBudget(720_000);

  private int fill(String client) {
    int count = 0;
    while (budget.admit(client + count, client)) {
      budget.add(client + count++, 100);
    }
    return count;
  }

  @Test
  void eachClientTakesANinthOfTheRemainingReserve() {
    assertThat(fill("a")).isEqualTo(7_200 + 100);
    assertThat(fill("b")).isEqualTo(89);
  }

  @Test
  void noNumberOfClientsExceedsTheReserve() {
    assertThat(IntStream.range(0, 1_000).map(i -> fill(i + "-")).sum()).isEqualTo(8_100);
  }

  @Test
  void aClientIsChargedForWhatItsIdsHoldNow() {
    budget.add("loaded", 720_000);
    assertThat(budget.admit("g", "a")).isTrue();
    budget.add("g", 100);
    budget.add("g", 20_000);
    assertThat(budget.admit("h", "a")).isFalse();

    budget.add("g", -20_100);

    assertThat(fill("a")).isEqualTo(100);
  }

  @Test
  void theIdsOfAFailedBrokerLeaveTheReserveFreeUpToTwiceTheLimit() {
    budget.add("loaded", 1_080_000);
    assertThat(fill("a")).isEqualTo(100);

    budget.add("loaded", 360_000);
    assertThat(fill("b")).isZero();
  }

  @Test
  void deletingOlderIdsFreesTheReserve() {
    IntStream.range(0, 1_000).forEach(i -> fill(i + "-"));

    budget.add("0-0", -81_000);

    assertThat(fill("new")).isEqualTo(90);
  }

  @Test
  void idsThatGrowAfterTheirAdmissionLeaveRoomForOtherClients() {
    fill("a");

    budget.add("a7250", 100_000);

    assertThat(budget.admit("more", "a")).isFalse();
    assertThat(fill("b")).isEqualTo(88);
  }
}
