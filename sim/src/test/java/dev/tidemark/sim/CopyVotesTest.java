package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.fault.Forgery;
import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A copy has no vote on what it copied, until all replicas have matched there. */
class CopyVotesTest {
  private static final long PASSES_MS = 25_000;
  private final ClusterDriver cluster =
      new ClusterDriver(
          1,
          6,
          Map.of(
              "tidemark.replica.compare.interval.ms",
              "1000",
              "tidemark.scrub.interval.ms",
              "15000"));
  private ByteBuffer intact;

  CopyVotesTest() throws IOException {}

  private void start(Integer... replicas) throws IOException {
    cluster.create("t", List.of(replicas), "retention.ms", "-1", "min.insync.replicas", "1");
    for (int i = 0; i < 5; i++) {
      assertThat(cluster.awaitResult(cluster.produce(1, "t", -1, 5_000, "value")))
          .isEqualTo(Errors.NONE);
    }
    cluster.runForMs(2_000);
    intact = log(1);
  }

  private ByteBuffer log(int broker) throws IOException {
    return ReplicaLog.read(cluster.broker(broker).metadataLogDir(), "t", 0);
  }

  private void forge(int broker) throws IOException {
    assertThat(Forgery.forge(cluster.broker(broker), "t-0", 2)).isTrue();
  }

  private void reassign(Integer... replicas) {
    cluster.reassign("t", List.of(replicas));
    cluster.await(() -> cluster.isr("t").containsAll(List.of(replicas)));
  }

  private void assertRepaired(Integer... replicas) throws IOException {
    cluster.runForMs(2 * PASSES_MS);
    assertThat(cluster.isr("t")).containsExactlyInAnyOrder(replicas);
    for (int broker : replicas) {
      assertThat(log(broker)).as("broker %d", broker).isEqualTo(intact);
    }
  }

  @Test
  void twoOriginalsOutvoteAWrongLeaderAndItsCopy() throws IOException {
    start(1, 2, 3);
    forge(1);
    reassign(1, 2, 3, 4);
    assertRepaired(1, 2, 3, 4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyBreaksNoTieAfterARestart(boolean leads) throws IOException {
    start(1, 2);
    forge(1);
    reassign(4, 1, 2);
    cluster.broker(4).kill();
    cluster.broker(4).start();
    cluster.await(() -> cluster.follows(4, "t", 1) && cluster.isr("t").contains(4));
    if (leads) {
      cluster.elect("t");
    }
    cluster.runForMs(PASSES_MS);

    assertThat(log(2)).isEqualTo(intact);
    assertThat(cluster.snapshot(leads ? 4 : 1).differences())
        .extracting(ReplicaDifference::state)
        .containsExactly(ReplicaDifference.State.NO_MAJORITY);
  }

  @Test
  void aCopyJoinsOnlyOnceItsManifestIsStored() throws IOException {
    start(1, 2);
    DiskFaults disk = cluster.faults(4);
    disk.onChange(
        path -> disk.failAt(path.contains("t-0/tidemark-manifest") ? disk.changes() : -1));
    cluster.reassign("t", List.of(1, 2, 4));
    cluster.runForMs(2_000);
    assertThat(cluster.endOffset(4, "t")).isEqualTo(5);
    assertThat(cluster.isr("t")).containsExactly(1, 2);

    disk.onChange(path -> {});
    cluster.await(() -> cluster.isr("t").contains(4));

    assertThat(cluster.broker(4).insight().replica("t", 0).log().manifest().isCommitted()).isTrue();
  }

  @Test
  void aConfirmedCopyVotes() throws IOException {
    start(1, 2);
    reassign(1, 2, 4);
    cluster.runForMs(PASSES_MS);
    forge(2);
    assertRepaired(1, 2, 4);
  }

  @Test
  void copiesOutvoteAnotherCopy() throws IOException {
    start(1, 2, 3);
    reassign(4, 5, 6);
    forge(5);
    assertRepaired(4, 5, 6);
  }

  @Test
  void anOrdinaryFollowerWritesNoManifest() throws IOException {
    start(1, 2);
    cluster.runForMs(PASSES_MS);
    assertThat(cluster.broker(2).metadataLogDir().directory("t-0").list())
        .doesNotContain("tidemark-manifest");
  }

  @Test
  void aCopyVotesAgainstASourceThatHasChangedSince() throws IOException {
    start(1, 2);
    reassign(1, 2, 4);
    forge(1);
    assertRepaired(1, 2, 4);
  }
}
