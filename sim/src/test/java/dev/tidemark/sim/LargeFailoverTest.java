package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeFailoverTest {
  private static final int PARTITIONS = 300;

  private static int leaders(ClusterNode node) {
    int[] count = {0};
    requireNonNull(node.insight())
        .forEachReplica(replica -> count[0] += replica.leader() == null ? 0 : 1);
    return count[0];
  }

  @Test
  void aFollowerBecomesTheLeaderOfManyPartitionsInSlices() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("wide", PARTITIONS, List.of(1, 2));
    cluster.await(() -> leaders(cluster.broker(1)) == PARTITIONS);
    cluster.broker(1).kill();

    cluster.await(() -> leaders(cluster.broker(2)) > 0);
    assertThat(leaders(cluster.broker(2))).isLessThan(PARTITIONS / 2);
    cluster.runForMs(10);
    assertThat(leaders(cluster.broker(2))).isEqualTo(PARTITIONS);
  }
}
