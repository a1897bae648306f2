package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.fault.Forgery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulated operator breaks a tie between replicas, and nothing else. */
class TiesTest {
  private static final long FORGED_OFFSET = 2;
  private static final Header[] NO_HEADERS = {};
  private static final Header[] ONE_HEADER = {new RecordHeader("trace", "abc".getBytes(UTF_8))};

  private final ClusterDriver driver =
      new ClusterDriver(
          1,
          3,
          Map.of(
              "tidemark.replica.compare.interval.ms", "1000",
              "tidemark.scrub.interval.ms", "15000"));
  private final SimulatedCluster cluster = driver.cluster();
  private final Ties ties = new Ties(cluster, () -> driver.state("t"), "t", FORGED_OFFSET);

  TiesTest() throws IOException {}

  private void start(Header[] headers, Integer... replicas) {
    driver.create("t", List.of(replicas), "retention.ms", "-1", "min.insync.replicas", "1");
    for (int i = 0; i < 5; i++) {
      SimpleRecord record = new SimpleRecord(0, null, "value".getBytes(UTF_8), headers);
      assertThat(driver.produceAll(1, "t", MemoryRecords.withRecords(Compression.NONE, record)))
          .isEqualTo(Errors.NONE);
    }
    driver.runForMs(2_000);
  }

  private void forge(int broker) throws IOException {
    assertThat(Forgery.forge(driver.broker(broker), "t-0", FORGED_OFFSET)).isTrue();
  }

  private ByteBuffer log(int broker) throws IOException {
    return ReplicaLog.read(driver.broker(broker).metadataLogDir(), "t", 0);
  }

  private void operateForAMinute() {
    for (int second = 0; second < 60; second++) {
      ties.breakIfDue();
      driver.runForMs(1_000);
    }
  }

  private void awaitNoMajority() {
    driver.await(() ->
        driver.broker(1).insight().differences().stream()
            .anyMatch(one -> one.state() == ReplicaDifference.State.NO_MAJORITY));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerThatDiffersFromTheLeaderAndItsCopyIsReplaced(boolean inAHeader) throws IOException {
    start(inAHeader ? ONE_HEADER : NO_HEADERS, 1, 2);
    ByteBuffer intact = log(1);
    driver.reassign("t", List.of(1, 2, 3));
    driver.await(() -> driver.isr("t").contains(3));
    forge(2);
    awaitNoMajority();

    operateForAMinute();

    assertThat(cluster.runbook.counts()).isEqualTo(Map.of(Remedy.BREAK_TIE, 1));
    assertThat(driver.isr("t")).containsExactlyInAnyOrder(1, 2, 3);
    assertThat(List.of(log(1), log(2), log(3))).containsOnly(intact);
  }

  /** The leader reports no majority, since it cannot ask the third replica. */
  @Test
  void aDisputeThatTwoOriginalsCouldDecideIsLeftToTheBrokers() throws IOException {
    start(NO_HEADERS, 1, 2, 3);
    driver.broker(3).kill();
    forge(2);
    awaitNoMajority();
    cluster.network.cut(cluster.hostOf(1), cluster.hostOf(3));
    driver.broker(3).start();
    cluster.awaitReady();

    operateForAMinute();

    awaitNoMajority();
    assertThat(driver.isr("t")).containsExactly(1);
    assertThat(cluster.runbook.counts()).isEmpty();
  }
}
