package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cut.CutField;
import dev.tidemark.cut.CutRange;
import dev.tidemark.cut.CutRequest;
import dev.tidemark.cut.CutRequest.Step;
import dev.tidemark.cut.CutResult;
import dev.tidemark.cut.CutResult.Status;
import dev.tidemark.protocol.AdminRequests;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cut finds the committed offsets, and harms no client whatever becomes of its backup. */
class CutTest {
  private static final String T = "t";

  private ClusterDriver cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new ClusterDriver(1, 3, Map.of("log.cleaner.backoff.ms", "100"));
    cluster.create(T, List.of(1, 2, 3));
    assertThat(cluster.produceAll(1, T, "a", "b")).isEqualTo(Errors.NONE);
  }

  private CutResult call(int broker, CutRequest request) {
    ApiMessage response =
        cluster
            .cluster()
            .tryCall(
                broker, ApiKeys.DESCRIBE_LOG_DIRS, CutField.VERSION, CutField.request(request));
    return CutField.resultIn(response);
  }

  private CutResult call(int broker, Step step) {
    return call(broker, CutRequest.of(step, 7));
  }

  private static CutRange rangeOf(String topic, CutResult cut) {
    return cut.partitions().stream()
        .filter(one -> one.id().topic().equals(topic))
        .findAny()
        .orElseThrow();
  }

  private long msUntil(ClusterDriver.Exchange exchange) {
    long startMs = cluster.nowMs();
    assertThat(cluster.awaitResult(exchange)).isNotNull();
    return cluster.nowMs() - startMs;
  }

  private ClusterDriver.Exchange deleteBelow(long offset, int timeoutMs) {
    var request = AdminRequests.deleteRecords(T, 0, offset).setTimeoutMs(timeoutMs);
    return cluster.send(1, ApiKeys.DELETE_RECORDS, (short) 2, request, response -> response);
  }

  @Test
  void aCutNamesThePartitionsOfABrokerThatDoesNotRespondAndHoldsNobodyForIt() {
    cluster.create("single", List.of(3));
    cluster.cut(2, 3);

    CutResult cut = call(2, Step.CUT);

    assertThat(rangeOf(T, cut).endOffset()).isEqualTo(2);
    assertThat(rangeOf("single", cut).isAvailable()).isFalse();
    assertThat(cut.durationMs()).isLessThan(20);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void aHoldThatNobodyReleasesEndsByItselfAndReportsNothing(int acks) {
    assertThat(call(1, Step.HOLD).isOk()).isTrue();

    assertThat(msUntil(cluster.produce(1, T, acks, 5_000, "c"))).isBetween(200L, 260L);

    assertThat(cluster.read(1, T)).containsExactly("a", "b", "c");
    assertThat(cluster.isr(T)).hasSize(3);
    assertThat(call(1, Step.RELEASE).status()).isEqualTo(Status.FAILED);
  }

  @Test
  void replicationGoesOnDuringAHoldAndTheReleaseReportsWhatWasCommittedBefore() {
    assertThat(call(1, Step.HOLD).isOk()).isTrue();
    var write = cluster.produce(1, T, -1, 5_000, "c");
    cluster.runForMs(100);
    assertThat(cluster.endOffset(2, T)).isEqualTo(3);
    assertThat(cluster.highWatermark(1, T)).isEqualTo(2);

    assertThat(rangeOf(T, call(1, Step.RELEASE)).endOffset()).isEqualTo(2);

    assertThat(msUntil(write)).isLessThan(10);
  }

  @Test
  void aLeaderThatHasBeenReplacedReportsNothing() {
    cluster.create("moved", List.of(3, 1, 2));
    cluster.cut(3, 4); // the controller
    cluster.cut(3, 1);
    cluster.cut(3, 2);
    cluster.await(() -> cluster.leads(1, "moved") || cluster.leads(2, "moved"));

    assertThat(call(3, Step.HOLD).isOk()).isTrue();

    assertThat(call(3, Step.RELEASE).partitions()).isEmpty();
  }

  @Test
  void anAbandonedCutKeepsTheNextAwayForTenSecondsAndAFinishedOneOnlyBriefly() {
    assertThat(call(1, Step.CUT).isOk()).isTrue();
    CutResult busy = call(2, CutRequest.of(Step.CUT, 8));
    assertThat(busy.status()).isEqualTo(Status.BUSY);
    assertThat(busy.durationMs()).isBetween(9_900, 10_000);

    assertThat(call(1, Step.FINISH).isOk()).isTrue();
    cluster.runForMs(500);

    assertThat(call(2, CutRequest.of(Step.CUT, 8)).isOk()).isTrue();
  }

  @Test
  void deleteRecordsWaitsForTheFinish() {
    assertThat(call(2, Step.CUT).isOk()).isTrue();
    var deletion = deleteBelow(1, 30_000);
    cluster.runForMs(1_000);
    assertThat(cluster.leader(1, T).log().logStartOffset()).isZero();

    assertThat(call(2, Step.FINISH).isOk()).isTrue();

    assertThat(cluster.leader(1, T).log().logStartOffset()).isOne();
    assertThat(msUntil(deletion)).isLessThan(1_000);
  }

  @Test
  void deleteRecordsWaitsForAtMostFiveSecondsOrHalfOfItsTimeout() {
    assertThat(call(2, Step.CUT).isOk()).isTrue();

    assertThat(msUntil(deleteBelow(1, 2_000))).isBetween(1_000L, 1_999L);
    assertThat(msUntil(deleteBelow(2, 30_000))).isBetween(3_000L, 5_000L);

    assertThat(cluster.leader(1, T).log().logStartOffset()).isEqualTo(2);
  }

  @Test
  void compactionDoesNotPassACutUntilTheFinishAndALateFinishSeesThatItHas() {
    String topic = "compacted";
    cluster.create(
        topic,
        List.of(1, 2, 3),
        "cleanup.policy",
        "compact",
        "internal.segment.bytes",
        "200",
        "min.cleanable.dirty.ratio",
        "0.01");
    CutResult cut = call(2, Step.CUT);
    for (int i = 0; i < 10; i++) {
      var record = new SimpleRecord(cluster.nowMs(), new byte[1], new byte[50]);
      var request = ClusterDriver.produceRequest(topic, -1, 5_000, "");
      request
          .topicData()
          .iterator()
          .next()
          .partitionData()
          .get(0)
          .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
      assertThat(msUntil(cluster.produce(1, request))).isLessThan(100);
    }
    cluster.runForMs(4_000);
    assertThat(cluster.leader(1, topic).log().compaction().loaded().mark().horizon()).isZero();
    cluster.runForMs(2_000);

    CutResult horizons = call(3, new CutRequest(Step.FINISH, 7, cut.partitions()));

    assertThat(rangeOf(topic, horizons).endOffset()).isEqualTo(10);
  }

  @Test
  void aClusterThatMayReturnToTheLastReleaseTakesNoCut() {
    assertThat(cluster.setFeature("tidemark.version", 4)).isEqualTo(Errors.NONE);
    cluster.awaitMetadata(1);

    assertThat(call(1, Step.CUT).status()).isEqualTo(Status.UNSUPPORTED);
  }
}
