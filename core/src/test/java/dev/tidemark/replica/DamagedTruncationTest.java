package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A follower has to truncate, and a batch near that offset has a damaged header. */
class DamagedTruncationTest {
  private static final int COMMITTED = 4;
  private static final int BATCHES = 7;

  private ReplicaCluster cluster;
  private int indexIntervalBytes = 4096;

  /** Broker 1 is the former leader, with three records that its successor never got. */
  private PartitionLog divergeWithDamage(int damaged, int field, int mask) throws IOException {
    cluster = new ReplicaCluster(2, 1).start();
    cluster
        .node(1)
        .log
        .updateConfig(cluster.node(1).settings.withIndexIntervalBytes(indexIntervalBytes));
    for (int i = 0; i < BATCHES; i++) {
      if (i == COMMITTED) {
        cluster.catchUp();
      }
      cluster.produce(1, false, "v" + i);
    }
    cluster.elect(2);
    cluster.produce(2, false, "new");
    PartitionLog log = cluster.node(1).log;
    int position = damaged * (int) (log.sizeInBytes() / BATCHES) + field;
    cluster.node(1).disk.rot("%s/%020d.log".formatted(log.dir().path(), 0), position, mask);
    return log;
  }

  /**
   * The truncation would remove committed records along with the damage, and the follower would
   * fetch from above them.
   */
  @ParameterizedTest
  @CsvSource({"1, 7, 64", "3, 7, 4", "0, 2, 1"})
  void aRaisedBaseOffsetDoesNotMoveTheTruncationDown(int damaged, int field, int mask)
      throws IOException {
    PartitionLog log = divergeWithDamage(damaged, field, mask);

    cluster.fetch(1);

    assertThat(log.logEndOffset()).isEqualTo(BATCHES);
    assertThat(log.status().isDamaged()).isTrue();
  }

  /** The batch would seem to end before a gap, and the truncation would end the log there. */
  @Test
  void aLoweredBaseOffsetDoesNotMoveTheTruncationDown() throws IOException {
    indexIntervalBytes = 0; // so that the search starts at the damaged batch
    PartitionLog log = divergeWithDamage(3, 7, 2);

    cluster.fetch(1);

    assertThat(log.logEndOffset()).isEqualTo(BATCHES);
    assertThat(log.status().isDamaged()).isTrue();
  }

  /** No other replica has these records, so no repair could ever unblock the truncation. */
  @ParameterizedTest
  @CsvSource({"5, 9, 1", "6, 11, 1", "5, 8, 128"})
  void aTailThatCannotBeReadFailsTheReplica(int damaged, int field, int mask) throws IOException {
    PartitionLog log = divergeWithDamage(damaged, field, mask);

    cluster.fetch(1);

    assertThat(log.status().isDamaged()).isTrue();
  }
}
