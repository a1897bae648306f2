package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A startup keeps the future log of an interrupted move if the replica is offline. */
class LeftoverFutureLogTest {
  private static final String T = "t";

  @Test
  void aLaterReplicaIsCreatedBesideIt() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    ClusterNode node = cluster.broker(3);
    cluster.addLogDirectory(3, new SeededRandomness(1));
    cluster.await(() -> cluster.isUnfenced(3));
    cluster.create(T, List.of(1, 2, 3));
    cluster.runForMs(10_000);
    node.stop();
    cluster.await(node::isStopped);
    for (Directory logDir : node.logDirectories()) {
      logDir.delete(T + "-0");
      logDir.directory(LogDirectory.futureName(new LogId(T, 0, cluster.topicId(T)))).create();
    }
    node.start();
    cluster.await(() -> cluster.isr(T).contains(3));
    cluster.reassign(T, List.of(1, 2));
    cluster.runForMs(5_000);

    cluster.reassign(T, List.of(1, 2, 3));
    cluster.runForMs(20_000);

    assertThat(cluster.isr(T)).contains(3);
  }
}
