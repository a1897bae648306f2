package dev.tidemark.server.http;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("random")
class MemoryBudgetLincheckTest {
  private static final int BYTES = 1 << 20;

  @Test
  void aResponseThatGrowsWhileItsConnectionClosesKeepsNoMemory() {
    explore(() -> {
      MemoryBudget budget = new MemoryBudget(0);
      MemoryBudget.Account account = budget.new Account();
      inParallel(() -> tryReserve(account), account::close);
      assertTrue(tryReserve(budget.new Account()));
    });
  }

  private static boolean tryReserve(MemoryBudget.Account account) {
    try {
      account.reserve(BYTES);
      return true;
    } catch (HttpException e) {
      return false;
    }
  }
}
