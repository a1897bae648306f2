package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.ClusterDriver.Exchange;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** DeleteRecords completes when no live replica has the deleted records (KIP-107). */
class ReplicatedDeletionTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final int LONG_MS = 50_000;

  private record Deleted(Errors error, long lowWatermark) {}

  private static ClusterDriver withThreeRecords(long seed) throws IOException {
    ClusterDriver cluster = new ClusterDriver(seed, 3);
    cluster.create("t", ALL, "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a", "b", "c")).isEqualTo(Errors.NONE);
    cluster.await(() -> ALL.stream().allMatch(id -> cluster.highWatermark(id, "t") == 3));
    return cluster;
  }

  private static Exchange delete(ClusterDriver cluster, long offset, int timeoutMs) {
    var data = AdminRequests.deleteRecords("t", 0, offset).setTimeoutMs(timeoutMs);
    return cluster.send(
        1,
        ApiKeys.DELETE_RECORDS,
        (short) 2,
        data,
        response -> {
          var part = ((DeleteRecordsResponseData) response).topics().find("t").partitions().find(0);
          return new Deleted(Errors.forCode(part.errorCode()), part.lowWatermark());
        });
  }

  private static long start(ClusterDriver cluster, int broker) {
    return Objects.requireNonNull(cluster.role(broker, "t")).log().logStartOffset();
  }

  @Test
  void deletionCompletesSoonAfterAllReplicasHaveAdvancedTheirLogStart() throws IOException {
    ClusterDriver cluster = withThreeRecords(1);
    assertThat(cluster.awaitResult(delete(cluster, 2, 300))).isEqualTo(new Deleted(Errors.NONE, 2));
    assertThat(start(cluster, 2)).isEqualTo(2);
    assertThat(start(cluster, 3)).isEqualTo(2);
    assertThat(cluster.awaitResult(delete(cluster, 1, 0))).isEqualTo(new Deleted(Errors.NONE, 2));
  }

  @Test
  void deletionWaitsForAReplicaThatHangs() throws IOException {
    ClusterDriver cluster = withThreeRecords(2);
    cluster.broker(3).machine().freeze();
    Exchange deletion = delete(cluster, -1, LONG_MS);
    cluster.await(() -> start(cluster, 2) == 3);
    cluster.runForMs(1_000);
    assertThat(deletion.isDone()).isFalse();
    cluster.broker(3).machine().wake();
    assertThat(cluster.awaitResult(deletion)).isEqualTo(new Deleted(Errors.NONE, 3));
    assertThat(start(cluster, 3)).isEqualTo(3);
  }

  @Test
  void aDisconnectedClientLeavesNoDelayedDeletion() throws IOException {
    ClusterDriver cluster = withThreeRecords(6);
    cluster.broker(3).machine().freeze();
    int before = cluster.leader(1, "t").observerCount();
    Exchange _ = delete(cluster, 3, Integer.MAX_VALUE);
    cluster.await(() -> start(cluster, 2) == 3);
    assertThat(cluster.leader(1, "t").observerCount()).isEqualTo(before + 1);
    cluster.disconnect(1);
    cluster.runForMs(1_000);
    assertThat(cluster.isUnfenced(3)).as("and not because broker 3 is fenced").isTrue();
    assertThat(cluster.leader(1, "t").observerCount()).isEqualTo(before);
  }

  @Test
  void aDeletionThatTimesOutIsStillCarriedOut() throws IOException {
    ClusterDriver cluster = withThreeRecords(3);
    cluster.broker(3).machine().freeze();
    assertThat(cluster.awaitResult(delete(cluster, 2, 400)))
        .isEqualTo(new Deleted(Errors.REQUEST_TIMED_OUT, 0));
    cluster.broker(3).machine().wake();
    cluster.await(() -> ALL.stream().allMatch(id -> start(cluster, id) == 2));
  }

  @Test
  void aFencedBrokerDoesNotDelayTheDeletion() throws IOException {
    ClusterDriver cluster = withThreeRecords(4);
    cluster.broker(3).machine().freeze();
    Exchange deletion = delete(cluster, 3, LONG_MS);
    cluster.await(() -> !cluster.isUnfenced(3));
    assertThat(cluster.awaitResult(deletion)).isEqualTo(new Deleted(Errors.NONE, 3));
    assertThat(start(cluster, 2)).isEqualTo(3);
  }

  @Test
  void aDeletionFailsWhenItsLeaderIsDeposed() throws IOException {
    ClusterDriver cluster = withThreeRecords(5);
    cluster.broker(3).machine().freeze();
    Exchange deletion = delete(cluster, 3, LONG_MS);
    cluster.await(() -> start(cluster, 2) == 3);
    cluster.reassign("t", List.of(2, 3));
    assertThat(cluster.awaitResult(deletion))
        .isEqualTo(new Deleted(Errors.NOT_LEADER_OR_FOLLOWER, -1));
  }

  @Test
  void deletionWaitsForAnEligibleReplicaThatIsDown() throws IOException {
    ClusterDriver cluster = new ClusterDriver(7, 2);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    cluster.broker(2).machine().freeze();
    cluster.await(() -> !cluster.isUnfenced(2));
    assertThat(cluster.state("t").elr).containsExactly(2);

    Exchange deletion = delete(cluster, 1, LONG_MS);
    cluster.runForMs(2_000);
    assertThat(deletion.isDone()).isFalse();

    cluster.broker(2).machine().wake();
    assertThat(cluster.awaitResult(deletion)).isEqualTo(new Deleted(Errors.NONE, 1));
  }
}
