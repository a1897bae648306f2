package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What happens to a busy log's new records while they are still in the page cache. */
class BusyLogsTest {
  private static final int STEP_BYTES = 10_000;
  private static final List<String> TOPICS = List.of("a", "b");

  private ClusterDriver cluster;

  private void writeSteps(int steps, int configuredBytes) throws IOException {
    cluster =
        new ClusterDriver(
            1, 2, Map.of("tidemark.log.writeback.bytes", String.valueOf(configuredBytes)));
    for (String topic : TOPICS) {
      cluster.create(topic, List.of(1, 2), "flush.messages", ClusterDriver.UNSYNCED);
      for (int i = 0; i < steps; i++) {
        var request = ClusterDriver.produceRequest(topic, -1, 5_000, "x".repeat(STEP_BYTES));
        cluster.awaitResult(
            cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
        cluster.runForMs(200);
      }
    }
  }

  private List<PartitionReplica> replicas() {
    return TOPICS.stream()
        .flatMap(topic -> Stream.of(1, 2).map(id -> cluster.broker(id).insight().replica(topic, 0)))
        .toList();
  }

  @Test
  void theyAreFlushedAndComparedOnEveryReplica() throws IOException {
    writeSteps(8, STEP_BYTES);
    assertThat(replicas()).map(one -> one.log().syncs().syncedEndOffset()).containsOnly(8L);
    assertThat(replicas()).map(one -> one.marks().verifiedOffset()).allMatch(offset -> offset >= 7);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 9 * STEP_BYTES})
  void belowTheConfiguredSizeNothingHappens(int configuredBytes) throws IOException {
    writeSteps(8, configuredBytes);
    assertThat(replicas()).map(one -> one.log().syncs().syncedEndOffset()).containsOnly(0L);
    assertThat(replicas()).map(one -> one.marks().verifiedOffset()).containsOnly(0L);
  }

  @Test
  void aDiskThatNeedsMinutesForABurstOfSegmentsIsNotTakenForHung() throws IOException {
    cluster = new ClusterDriver(1, 1);
    cluster.create(
        "a", List.of(1), "segment.bytes", "1048576", "flush.messages", ClusterDriver.UNSYNCED);
    cluster
        .faults(1)
        .syncCost(
            bytes -> cluster.cluster().scheduler.spend(bytes < 1_000_000 ? 0 : 45_000_000_000L));
    for (int i = 0; i < 5; i++) {
      assertThat(cluster.produceAll(1, "a", "x".repeat(1_000_000))).isEqualTo(Errors.NONE);
    }
    var leader = cluster.leader(1, "a");

    cluster.runForMs(400_000);
    assertThat(leader.isStopped()).isFalse();
    assertThat(leader.log().syncs().syncedEndOffset()).isEqualTo(5);
  }
}
