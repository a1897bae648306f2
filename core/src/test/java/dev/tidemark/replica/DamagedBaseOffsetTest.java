package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No CRC covers a base offset, and a raised one looks like a gap that compaction has left. */
class DamagedBaseOffsetTest {
  private static final int PER_SEGMENT = 4;
  private static final int BATCHES = 2 * PER_SEGMENT;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, BATCHES})
  void aFollowerCopiesNoBatchWhoseBaseOffsetHasChangedOnTheLeader(int batchesPerFetch)
      throws IOException {
    for (int damaged = 0; damaged < BATCHES; damaged++) {
      for (int mask : new int[] {1, 2, 4, 64}) {
        ReplicaCluster cluster = withDamagedLeader(damaged, mask);
        int batchBytes = (int) cluster.node(1).log.sizeInBytes() / BATCHES;
        int rejected = 0;
        for (int fetch = 0; fetch < BATCHES; fetch++) {
          try {
            FollowerStep step = cluster.deliver(cluster.sendFetch(2, batchesPerFetch * batchBytes));
            rejected += step == FollowerStep.BACK_OFF ? 1 : 0;
          } catch (CorruptLogException e) {
            rejected++;
          }
        }

        String what = "batch %d, mask %d".formatted(damaged, mask);
        assertThat(rejected).as(what).isPositive();
        assertThat(cluster.end(2)).as(what).isLessThanOrEqualTo(damaged);
        assertThat(StoredRecord.below(cluster.node(2).log, cluster.end(2)))
            .as(what)
            .extracting(StoredRecord::value)
            .isEqualTo(values((int) cluster.end(2)));
      }
    }
  }

  /** An empty log accepts a first batch that starts below its end, and nothing precedes it. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anEmptyFollowerCopiesNoBatchWhoseBaseOffsetWasLowered(boolean leaderHasDeleted)
      throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    PartitionLog log = cluster.node(1).log;
    cluster.produce(1, false, "a");
    cluster.catchUp();
    int position = (int) log.sizeInBytes();
    cluster.produce(1, false, "b", "c");
    cluster.produce(1, false, "d");
    if (leaderHasDeleted) {
      cluster.leader(1).deleteRecordsBelow(1);
    }
    cluster.node(2).log.truncation().truncateFullyAndStartAt(1);
    String segment = "%s/%020d.log".formatted(log.dir().path(), 0);
    cluster.node(1).disk.rot(segment, position + Long.BYTES - 1, 1);

    assertThatThrownBy(() -> cluster.fetch(2)).isInstanceOf(CorruptLogException.class);
    assertThat(cluster.end(2)).isOne();
  }

  private static List<String> values(int count) {
    return IntStream.range(0, count).mapToObj(i -> "v" + i).toList();
  }

  private static ReplicaCluster withDamagedLeader(int damaged, int mask) throws IOException {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    PartitionLog log = cluster.node(1).log;
    for (String value : values(BATCHES)) {
      if (log.logEndOffset() == PER_SEGMENT) {
        log.rolls().roll();
      }
      cluster.produce(1, false, value);
    }
    int batchBytes = (int) log.sizeInBytes() / BATCHES;
    String segment = "%s/%020d.log".formatted(log.dir().path(), damaged - damaged % PER_SEGMENT);
    cluster.node(1).disk.rot(segment, damaged % PER_SEGMENT * batchBytes + Long.BYTES - 1, mask);
    return cluster;
  }
}
