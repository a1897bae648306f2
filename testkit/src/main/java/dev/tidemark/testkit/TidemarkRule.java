package dev.tidemark.testkit;

import org.jspecify.annotations.Nullable;
import org.junit.rules.TestRule;
import org.junit.runner.Description;
import org.junit.runners.model.Statement;

/**
 * Provides a cluster for the tests of a JUnit 4 class. As a class rule, it starts and closes the
 * cluster. If it is also a test rule, it resets the cluster before each test.
 *
 * <pre>{@code
 * @ClassRule @Rule
 * public static final TidemarkRule kafka =
 *     new TidemarkRule(TidemarkCluster.builder().brokers(3).topic("orders", 1));
 * }</pre>
 */
public final class TidemarkRule implements TestRule {
  private final TidemarkClusterBuilder builder;
  private @Nullable TidemarkCluster running;

  /** Creates a rule that starts the cluster of {@code builder}. */
  public TidemarkRule(TidemarkClusterBuilder builder) {
    this.builder = builder;
  }

  /** Returns the cluster. Available only while the tests run. */
  public TidemarkCluster cluster() {
    TidemarkCluster cluster = running;
    if (cluster == null) {
      throw new IllegalStateException(
          "the cluster of the TidemarkRule is not running; make the rule a public static field with @ClassRule, or a public one with @Rule, and use it in tests only");
    }
    return cluster;
  }

  @Override
  public Statement apply(Statement base, Description description) {
    return new Statement() {
      @Override
      public void evaluate() throws Throwable {
        if (running != null) { // applied per test, and the class rule has started the cluster
          running.reset();
          base.evaluate();
          return;
        }
        try (TidemarkCluster cluster = builder.start()) {
          running = cluster;
          base.evaluate();
        } finally {
          running = null;
        }
      }
    };
  }
}
