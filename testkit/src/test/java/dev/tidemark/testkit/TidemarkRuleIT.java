package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.jupiter.api.Test;
import org.junit.runner.JUnitCore;
import org.junit.runner.Result;

/** Runs a JUnit 4 class with JUnit 4's runner. */
class TidemarkRuleIT {
  /** Its name matches no test pattern, so the build does not run it directly. */
  public static class WithRule {
    @ClassRule @Rule
    public static final TidemarkRule KAFKA =
        new TidemarkRule(TidemarkCluster.builder().topic("orders", 1));

    @org.junit.Test
    public void findsOnlyTheInitialTopics() {
      createsMore();
    }

    @org.junit.Test
    public void findsThemAgain() {
      createsMore();
    }

    private static void createsMore() {
      assertThat(KAFKA.cluster().awaitLeader("orders", 0)).isEqualTo(1);
      KAFKA.cluster().createTopic("more", 1, 1, Map.of());
    }
  }

  @Test
  void aClassRuleStartsTheClusterAndARuleResetsIt() {
    Result result = JUnitCore.runClasses(WithRule.class);
    assertThat(result.getFailures()).isEmpty();
    assertThat(result.getRunCount()).isEqualTo(2);
    assertThat(result.wasSuccessful()).isTrue();
  }
}
