package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;

/** Several brokers replicate over the network, with leaders elected by the real controller. */
class ReplicatedBrokersTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  @Test
  void fullyReplicatedRecordsAreAcknowledgedAndReadable() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    assertThat(cluster.endOffset(2, "t")).isEqualTo(2);
    assertThat(cluster.endOffset(3, "t")).isEqualTo(2);
    assertThat(cluster.read(1, "t")).containsExactly("a", "b");
    cluster.await(() -> cluster.highWatermark(2, "t") == 2 && cluster.highWatermark(3, "t") == 2);
    assertThat(cluster.isr("t")).containsExactlyElementsOf(ALL);
  }

  @Test
  void acknowledgedRecordsSurviveTheLeaderWhichRejoinsByTruncating() throws IOException {
    ClusterDriver cluster = new ClusterDriver(2, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    var lost = cluster.produce(1, "t", 1, 1000, "only here");
    assertThat(cluster.awaitResult(lost)).isEqualTo(Errors.NONE);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.state("t").leader == 2 && cluster.leads(2, "t"));
    assertThat(cluster.produceAll(2, "t", "c")).isEqualTo(Errors.NONE);
    assertThat(cluster.read(2, "t")).containsExactly("a", "b", "c");
    cluster.heal();
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.await(() -> cluster.highWatermark(1, "t") == 3);
    assertThat(cluster.read(1, "t")).containsExactly("a", "b", "c");
    assertThat(cluster.broker(1).failures()).isEmpty();
  }

  @Test
  void acksAllIsRejectedBelowMinIsrAndAcceptedWhenReplicasReturn() throws IOException {
    ClusterDriver cluster = new ClusterDriver(3, 3);
    cluster.create("t", ALL, "min.insync.replicas", "3");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.broker(3).machine().freeze();
    var waiting = cluster.produce(1, "t", -1, 50_000, "b");
    assertThat(cluster.awaitResult(waiting)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    assertThat(cluster.isr("t")).containsExactly(1, 2);
    assertThat(cluster.produceAll(1, "t", "c")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(cluster.read(1, "t")).containsExactly("a");
    cluster.broker(3).machine().wake();
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.await(() -> cluster.highWatermark(1, "t") == 2);
    assertThat(cluster.produceAll(1, "t", "d")).isEqualTo(Errors.NONE);
    assertThat(cluster.read(1, "t")).containsExactly("a", "b", "d");
  }

  @Test
  void aProducersFirstBatchIsNotOvertakenAfterItWasRejectedBelowMinIsr() throws IOException {
    ClusterDriver cluster = new ClusterDriver(17, 3);
    cluster.create("t", ALL, "min.insync.replicas", "3");
    cluster.broker(3).machine().freeze();
    var waiting = cluster.produce(1, "t", -1, 50_000, "a"); // the ISR shrinks meanwhile
    assertThat(cluster.awaitResult(waiting)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    assertThat(cluster.produceNext(1, "t", 0, "b")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    cluster.broker(3).machine().wake();
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.await(() -> cluster.highWatermark(1, "t") == 1);
    assertThat(cluster.produceNext(1, "t", 1, "c")).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(cluster.produceNext(1, "t", 0, "b")).isEqualTo(Errors.NONE);
    assertThat(cluster.produceNext(1, "t", 1, "c")).isEqualTo(Errors.NONE);
    assertThat(cluster.read(1, "t")).containsExactly("a", "b", "c");
  }

  @Test
  void aLeaderWhoseDiskIsFullHandsOverAtOnceAndFollowsOnceSpaceIsFree() throws IOException {
    ClusterDriver cluster = new ClusterDriver(11, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.faults(1).capacityBytes(0);
    assertThat(cluster.produceAll(1, "t", "b")).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    cluster.await(() -> cluster.leads(2, "t"));
    assertThat(cluster.produceAll(2, "t", "b")).isEqualTo(Errors.NONE);
    assertThat(cluster.isr("t")).containsExactly(2, 3);
    cluster.faults(1).capacityBytes(Long.MAX_VALUE);
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.await(() -> cluster.highWatermark(1, "t") == 2);
    assertThat(cluster.read(1, "t")).containsExactly("a", "b");
  }

  /**
   * Elects as the leader balancer does: the preferred replica stays in sync until it has lagged for
   * a while.
   */
  @Test
  void aReplicaWhoseDiskIsFullWithdrawsAsLeaderAndAsFollower() throws IOException {
    ClusterDriver cluster = new ClusterDriver(12, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    for (int time = 0; time < 2; time++) {
      cluster.await(() -> cluster.leads(1, "t"));
      cluster.faults(1).capacityBytes(0);
      assertThat(cluster.produceAll(1, "t", "refused")).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
      cluster.await(() -> cluster.leads(2, "t"));
      cluster.faults(1).capacityBytes(Long.MAX_VALUE);
      cluster.await(() -> cluster.isr("t").size() == 3);

      // A withdrawal names the partition epoch, and a full disk stops the metadata log too.
      cluster.awaitMetadata(1);
      cluster.faults(1).capacityBytes(0);
      var written = cluster.produce(2, "t", 1, 1_000, "a");
      assertThat(cluster.awaitResult(written)).isEqualTo(Errors.NONE);
      cluster.runForMs(200);
      assertThat(cluster.isr("t")).doesNotContain(1);
      cluster.await(() -> cluster.leads(2, "t"));
      assertThat(cluster.produceAll(2, "t", "b")).isEqualTo(Errors.NONE);
      cluster.faults(1).capacityBytes(Long.MAX_VALUE);
      cluster.await(() -> cluster.isr("t").size() == 3);
      cluster.elect("t");
    }
  }

  @Test
  void aProduceThatIsNotReplicatedInTimeGetsATimeout() throws IOException {
    ClusterDriver cluster = new ClusterDriver(4, 2);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    cluster.broker(2).machine().freeze();
    var sent = cluster.produce(1, "t", -1, 100, "a");
    assertThat(cluster.awaitResult(sent)).isEqualTo(Errors.REQUEST_TIMED_OUT);
    cluster.await(() -> cluster.isr("t").size() == 1);
    cluster.await(() -> cluster.highWatermark(1, "t") == 1);
  }

  @Test
  void consumersReadFromAFollowerUpToItsHighWatermark() throws IOException {
    ClusterDriver cluster = new ClusterDriver(5, 2);
    cluster.create("t", List.of(1, 2));
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    cluster.await(() -> cluster.highWatermark(2, "t") == 2);
    assertThat(cluster.read(2, "t")).containsExactly("a", "b");
    var beyond = (ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(2, "t", 9, 0, ""));
    assertThat(beyond.error()).isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
    var waits = cluster.fetch(2, "t", 2, 10_000, "");
    cluster.runForMs(50);
    assertThat(waits.isDone()).isFalse();
    assertThat(cluster.produceAll(1, "t", "c")).isEqualTo(Errors.NONE);
    cluster.runForMs(200);
    assertThat(waits.isDone()).as("long before its time is over").isTrue();
    var found = (ClusterDriver.Fetched) cluster.awaitResult(waits);
    assertThat(found.values()).containsExactly("c");
  }

  @Test
  void onlyTheLeaderAcceptsRecordsAndListsOffsets() throws IOException {
    ClusterDriver cluster = new ClusterDriver(6, 3);
    cluster.create("t", List.of(1, 2));
    assertThat(cluster.produceAll(2, "t", "a")).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(cluster.produceAll(3, "t", "a")).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(cluster.produceAll(3, "none", "a")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(cluster.offset(2, "t", ListOffsetsRequest.LATEST_TIMESTAMP))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(cluster.offset(1, "t", ListOffsetsRequest.LATEST_TIMESTAMP)).isEqualTo(0L);
  }

  private static ClusterDriver rackAwareCluster(long seed) throws IOException {
    return new ClusterDriver(
        seed,
        3,
        Map.of(
            "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"));
  }

  @Test
  void consumersAreSentToAReplicaInTheirRack() throws IOException {
    ClusterDriver cluster = rackAwareCluster(7);
    cluster.create("t", ALL);
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    var sent = (ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(1, "t", 0, 0, "rack-3"));
    assertThat(sent.preferredReplica()).isEqualTo(3);
    assertThat(sent.values()).isEmpty();
    var here = (ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(1, "t", 0, 0, "rack-1"));
    assertThat(here.preferredReplica()).isEqualTo(-1);
    assertThat(here.values()).containsExactly("a");
    var nowhere =
        (ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(1, "t", 0, 0, "elsewhere"));
    assertThat(nowhere.values()).containsExactly("a");
  }

  @Test
  void aConsumerAtTheLogEndIsRedirectedAtOnce() throws IOException {
    // KAFKA-13767
    ClusterDriver cluster = rackAwareCluster(13);
    cluster.create("t", ALL);
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    var sent = cluster.fetch(1, "t", 1, 10_000, "rack-3");
    cluster.runForMs(50);
    assertThat(sent.isDone()).isTrue();
    var answer = (ClusterDriver.Fetched) cluster.awaitResult(sent);
    assertThat(answer.preferredReplica()).isEqualTo(3);
  }

  @Test
  void onlyTheLeaderRedirectsConsumersAndOnlyToInSyncReplicas() throws IOException {
    // KAFKA-14372, KAFKA-13778
    ClusterDriver cluster = rackAwareCluster(14);
    cluster.create("t", ALL, "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.await(() -> cluster.highWatermark(2, "t") == 1);
    var follower =
        (ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(2, "t", 0, 0, "rack-3"));
    assertThat(follower.preferredReplica()).isEqualTo(-1);
    assertThat(follower.values()).containsExactly("a");

    cluster.cut(1, 3);
    var sent = cluster.produce(1, "t", -1, 50_000, "b");
    cluster.await(() -> cluster.isr("t").equals(List.of(1, 2)));
    assertThat(cluster.awaitResult(sent)).isEqualTo(Errors.NONE);
    assertThat(cluster.isUnfenced(3)).isTrue();
    var leader = (ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(1, "t", 0, 0, "rack-3"));
    assertThat(leader.preferredReplica()).as("3 has offset 0, and lags").isEqualTo(-1);
    assertThat(leader.values()).containsExactly("a", "b");
  }

  @Test
  void aSlowFollowerLeavesTheIsrAndRejoins() throws IOException {
    ClusterDriver cluster = new ClusterDriver(8, 3);
    cluster.create("t", ALL, "min.insync.replicas", "1");
    cluster.cut(1, 3);
    var sent = cluster.produce(1, "t", -1, 50_000, "a");
    cluster.await(() -> cluster.isr("t").equals(List.of(1, 2)));
    assertThat(cluster.awaitResult(sent)).isEqualTo(Errors.NONE);
    assertThat(cluster.isUnfenced(3)).isTrue();
    cluster.heal();
    cluster.await(() -> cluster.isr("t").size() == 3);
    assertThat(cluster.endOffset(3, "t")).isEqualTo(1);
  }

  /** KIP-207. */
  @Test
  void aNewLeaderListsNoLatestOffsetUntilItsHighWatermarkHasCaughtUp() throws IOException {
    ClusterDriver cluster = new ClusterDriver(10, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    assertThat(cluster.highWatermark(2, "t")).isZero();
    cluster.broker(3).machine().freeze();
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    assertThat(cluster.offset(2, "t", ListOffsetsRequest.LATEST_TIMESTAMP))
        .isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
    assertThat(cluster.offset(2, "t", ListOffsetsRequest.EARLIEST_TIMESTAMP)).isEqualTo(0L);
    cluster.broker(3).machine().wake();
    cluster.await(() -> cluster.highWatermark(2, "t") == 1);
    assertThat(cluster.offset(2, "t", ListOffsetsRequest.LATEST_TIMESTAMP)).isEqualTo(1L);
  }

  @Test
  void aNewLeaderListsNoMaxTimestampUntilItsHighWatermarkHasCaughtUp() throws IOException {
    ClusterDriver cluster = new ClusterDriver(10, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2", "message.timestamp.type", "LogAppendTime");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.runForMs(1_000);
    assertThat(cluster.produceAll(1, "t", "b")).isEqualTo(Errors.NONE);
    assertThat(cluster.highWatermark(2, "t")).isOne();
    cluster.broker(3).machine().freeze();
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));

    assertThat(cluster.offset(2, "t", ListOffsetsRequest.MAX_TIMESTAMP))
        .isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
    cluster.broker(3).machine().wake();
    cluster.await(() -> cluster.highWatermark(2, "t") == 2);
    assertThat(cluster.offset(2, "t", ListOffsetsRequest.MAX_TIMESTAMP)).isEqualTo(1L);
  }

  @Test
  void theSameSeedGivesTheSameTrace() throws IOException {
    List<Long> hashes = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      ClusterDriver cluster = new ClusterDriver(9, 3);
      cluster.create("t", ALL, "min.insync.replicas", "2");
      assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
      cluster.broker(1).kill();
      cluster.await(() -> cluster.leads(2, "t") || cluster.leads(3, "t"));
      cluster.broker(1).start();
      cluster.await(() -> cluster.isr("t").size() == 3);
      hashes.add(cluster.traceHash());
    }
    assertThat(hashes.get(1)).isEqualTo(hashes.get(0));
  }
}
