package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A checkpoint above a log's end would make the next startup report lost files. */
class TruncationCheckpointTest {
  @Test
  void theCheckpointIsLoweredToTheEndOfTheLastRemainingBatch() throws IOException {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, false, "a");
    cluster.produce(1, false, "b", "c", "d");
    cluster.catchUp();
    ReplicaNode node = cluster.node(2);
    node.checkpointedHighWatermark = 4;

    node.follower().discardFrom(3);
    node.work();

    assertThat(node.log.logEndOffset()).isEqualTo(1);
    assertThat(node.checkpointedHighWatermark).isEqualTo(1);
  }

  @Test
  void aKillBeforeTheTruncationBringsBackNoDeletedRecord() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, false, "deleted", "deleted", "kept");
    cluster.catchUp();
    cluster.node(1).log.retention().advanceLogStartOffset(2, 3);
    cluster.catchUp();
    ReplicaNode node = cluster.node(2);
    node.checkpointedLogStart = 2;
    node.checkpointedHighWatermark = 3;
    node.whenLowered =
        done -> {
          if (node.checkpointedHighWatermark > 0) {
            done.run();
          }
        };
    node.follower().discardFrom(2);
    node.work();

    cluster.kill(2);
    cluster.restart(2);

    assertThat(node.log.logEndOffset()).isEqualTo(3);
    assertThat(node.log.logStartOffset()).isEqualTo(2);
  }
}
