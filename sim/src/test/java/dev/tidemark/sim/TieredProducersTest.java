package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.FollowerStep;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new replica recognizes the retry of a batch that is only in the bucket. */
class TieredProducersTest extends TieredFixture {
  private static final String THROTTLED = "leader.replication.throttled.replicas";

  private MemoryRecords batch;

  private MemoryRecords batchOf(long producerId, String value) {
    var record = new SimpleRecord(wallMs(), value.getBytes(UTF_8));
    return MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, 0, record);
  }

  private void uploadBatch(int seed, int otherProducers) throws IOException {
    cluster = new ClusterDriver(seed, 3, BUCKET);
    cluster.create(T, List.of(1), "remote.storage.enable", "true", "local.retention.ms", "1000");
    batch = batchOf(0, "once");
    cluster.produceAll(1, T, batch);
    for (int id = 1; id <= otherProducers; id++) {
      cluster.produceAll(1, T, batchOf(id, "other"));
    }
    cluster.await(() -> localStart(cluster) == 1 + otherProducers);
    assertThat(configure("local.retention.ms", "600000")).isEqualTo(Errors.NONE);
  }

  private void moveAndRetry() {
    cluster.reassign(T, List.of(2));
    cluster.await(() -> cluster.leads(2, T));
    cluster.runForMs(1_000);
    cluster.produceAll(2, T, batch);
    assertThat(readFrom(cluster, 0)).containsOnlyOnce("once");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void afterAMove(int localRecords) throws IOException {
    uploadBatch(1, 0);
    writeNow(0, localRecords);

    moveAndRetry();
  }

  @Test
  void afterItIsKilledBeforeItsNextCheckpoint() throws IOException {
    uploadBatch(1, 0);
    cluster.reassign(T, List.of(2));
    cluster.await(() -> cluster.leads(2, T));

    cluster.broker(2).kill();
    cluster.broker(2).start();
    cluster.runForMs(15_000);

    moveAndRetry();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5, 10})
  void afterItMovesToAnotherLogDirectoryWhileItAsks(int leaderPauseMs) throws IOException {
    uploadBatch(1, 0);
    cluster.addLogDirectory(2, new SeededRandomness(1));
    cluster.await(() -> cluster.isUnfenced(2));
    writeNow(0, 3);
    cluster.reassign(T, List.of(1, 2));
    cluster.await(() ->
        cluster.role(2, T) instanceof PartitionFollower follower
            && follower.step() == FollowerStep.FETCH_PRODUCERS);

    cluster.broker(1).machine().freeze();
    boolean isInOther = cluster.broker(2).logDirOf("t-0").path().contains("other");
    cluster.move(2, T, isInOther ? "/data" : "/other");
    cluster.runForMs(leaderPauseMs);
    cluster.broker(1).machine().wake();
    cluster.runForMs(15_000);

    moveAndRetry();
  }

  @Test
  void amongManyProducers() throws IOException {
    uploadBatch(1, 1_100);

    moveAndRetry();
  }

  @Test
  void afterAMoveWhileAnotherExceedsTheQuota() throws IOException {
    uploadBatch(1, 0);
    cluster.create("big", List.of(1), THROTTLED, "*", "retention.ms", "-1");
    assertThat(configure(THROTTLED, "*")).isEqualTo(Errors.NONE);
    assertThat(
            cluster.configure(
                ConfigResource.Type.BROKER, "1", "leader.replication.throttled.rate", "100000"))
        .isEqualTo(Errors.NONE);
    for (int i = 0; i < 30; i++) {
      var record = new SimpleRecord(wallMs(), new byte[100_000]);
      cluster.produceAll(1, "big", MemoryRecords.withRecords(Compression.NONE, record));
    }
    cluster.reassign("big", List.of(2));
    cluster.runForMs(500);

    moveAndRetry();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void afterItLosesPowerWhileItStoresTheProducers(int seed) throws IOException {
    uploadBatch(seed, 0);
    writeNow(0, 3);
    cluster.slowDown(2, 100_000);
    cluster.reassign(T, List.of(1, 2));
    cluster.await(
        () -> cluster.role(2, T) != null && !cluster.role(2, T).log().producers().isEmpty());

    cluster.broker(2).powerLoss();
    cluster.broker(2).start();
    cluster.runForMs(15_000);

    moveAndRetry();
  }
}
