package dev.tidemark.testkit;

/**
 * Assertions about clusters, to be imported like AssertJ's and beside them. A test of a failure
 * shows with them that the failure took place, and where.
 */
public final class TidemarkAssertions {
  private TidemarkAssertions() {}

  /** About a partition as it was when it was asked for. */
  public static PartitionAssert assertThat(PartitionState state) {
    return new PartitionAssert(state);
  }

  /** About the records in a cluster. */
  public static ClusterAssert assertThat(TidemarkCluster cluster) {
    return new ClusterAssert(cluster);
  }

  /** About what became of the writes of producers. */
  public static HistoryAssert assertThat(History history) {
    return new HistoryAssert(history);
  }
}
