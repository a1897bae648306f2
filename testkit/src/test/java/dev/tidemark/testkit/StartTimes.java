package dev.tidemark.testkit;

import java.io.IOException;

/**
 * Measures startup for {@code bench/run testkit}. For each cluster it prints the milliseconds from
 * before the builder until a write with acks=all is acknowledged, and the duration of the close.
 */
final class StartTimes {
  private static final long NS_PER_MS = 1_000_000;

  private StartTimes() {}

  /** The arguments are the numbers of brokers and of clusters. */
  public static void main(String[] args) throws IOException {
    int brokers = Integer.parseInt(args[0]);
    for (int left = Integer.parseInt(args[1]); left > 0; left--) {
      long beganNs = System.nanoTime();
      long readyNs;
      try (TidemarkCluster cluster =
          TidemarkCluster.builder().brokers(brokers).topic("orders", 1).start()) {
        BareWrite.acknowledged(cluster, "orders");
        readyNs = System.nanoTime();
      }
      long closedNs = System.nanoTime();
      System.out.println((readyNs - beganNs) / NS_PER_MS + " " + (closedNs - readyNs) / NS_PER_MS);
    }
  }
}
