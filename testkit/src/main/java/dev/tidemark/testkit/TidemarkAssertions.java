package dev.tidemark.testkit;

/**
 * Assertions about clusters, for static import alongside AssertJ's. A test that injects a fault can
 * use them to verify that the fault took effect, and where.
 */
public final class TidemarkAssertions {
  private TidemarkAssertions() {}

  /** Returns assertions about a snapshot of a partition. */
  public static PartitionAssert assertThat(PartitionState state) {
    return new PartitionAssert(state);
  }

  /** Returns assertions about the records in a cluster. */
  public static ClusterAssert assertThat(TidemarkCluster cluster) {
    return new ClusterAssert(cluster);
  }

  /** Returns assertions about the outcome of producers' writes. */
  public static HistoryAssert assertThat(History history) {
    return new HistoryAssert(history);
  }
}
