package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.virtual.Scheduler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Checkers and faults look into brokers from outside their shards. */
class ObservingTest {
  private static final int PARTITIONS = 300;

  @Test
  void lookingUpAReplicaCreatesNoLog() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    NodeInsight insight = cluster.broker(1).insight();
    Scheduler scheduler = cluster.cluster().scheduler;
    List<Integer> created = new ArrayList<>();
    for (long ns = 0; ns < 50_000_000; ns += 5_000) {
      var _ =
          scheduler.after(
              ns,
              "test",
              "look",
              () -> {
                int before = count(insight);
                var role = insight.replica("t", PARTITIONS - 1);
                if (before > 0 && before < PARTITIONS) {
                  created.add(role == null ? count(insight) - before : 1);
                }
              });
    }

    cluster.create("t", PARTITIONS, List.of(1));

    assertThat(created).isNotEmpty().containsOnly(0);
  }

  private static int count(NodeInsight insight) {
    AtomicInteger count = new AtomicInteger();
    insight.forEachReplica(replica -> count.incrementAndGet());
    return count.get();
  }
}
