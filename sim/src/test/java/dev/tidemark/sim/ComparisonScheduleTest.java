package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.SentFrame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Comparisons start with the first writes, and then come in small portions. */
class ComparisonScheduleTest {
  private static final String INTERVAL = "tidemark.replica.compare.interval.ms";

  private record Request(long sentMs, int connection, int bytes) {}

  private final List<Request> requests = new ArrayList<>();
  private ClusterDriver cluster;
  private int partitions;

  private void start(Map<String, String> configs, int count, String cleanupPolicy)
      throws IOException {
    partitions = count;
    cluster = new ClusterDriver(1, 2, configs);
    cluster.create(
        "a", count, List.of(1, 2), "min.insync.replicas", "2", "cleanup.policy", cleanupPolicy);
    cluster.cluster().network.tap(this::onFrame);
  }

  private void onFrame(SentFrame frame) {
    if (frame.isRequest(ApiKeys.DESCRIBE_LOG_DIRS)) {
      requests.add(new Request(cluster.nowMs(), frame.connection(), frame.bytes().limit()));
    }
  }

  private void write(int partition, int batches) {
    for (int i = 0; i < batches; i++) {
      ProduceRequestData request =
          ClusterDriver.produceRequest("a", -1, 5_000, keyedRecord(cluster.broker(1)));
      request.topicData().iterator().next().partitionData().get(0).setIndex(partition);
      assertThat(cluster.awaitResult(cluster.produce(1, request))).isEqualTo(Errors.NONE);
    }
  }

  private static MemoryRecords keyedRecord(ClusterNode node) {
    byte[] text = {'x'};
    return MemoryRecords.withRecords(
        Compression.NONE, new SimpleRecord(node.machine().clock().wallMs(), text, text));
  }

  private void writeToEach() {
    IntStream.range(0, partitions).forEach(partition -> write(partition, 1));
  }

  private long verifiedOffset(int partition) {
    return cluster.broker(2).insight().replica("a", partition).marks().verifiedOffset();
  }

  private long verifiedPartitions() {
    return IntStream.range(0, partitions).filter(one -> verifiedOffset(one) > 0).count();
  }

  @Test
  void theFirstOnesFollowTheFirstAppendsAndBecomeRarer() throws IOException {
    start(Map.of(INTERVAL, "3600000"), 1, "delete");
    cluster.runForMs(30_000); // an idle start does not use them up
    List<Long> verified = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      write(0, 256);
      cluster.runForMs(200);
      verified.add(Math.round(verifiedOffset(0) / 256.0));
    }

    assertThat(verified).containsExactly(1L, 2L, 2L, 4L, 4L, 4L, 4L, 8L);
  }

  @ParameterizedTest
  @CsvSource({"0, delete", "3600000, compact"})
  void noneIsEarlyIfTheyAreDisabledOrTheLogIsCompacted(String intervalMs, String cleanupPolicy)
      throws IOException {
    start(Map.of(INTERVAL, intervalMs), 1, cleanupPolicy);
    write(0, 600);
    cluster.runForMs(1_000);

    assertThat(requests).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"60000, 1", "4000, 10"})
  void aRoundIsSpreadOverAtMostHalfOfTheInterval(long intervalMs, long logsPerStep)
      throws IOException {
    start(Map.of(INTERVAL, Long.toString(intervalMs)), 100, "delete");
    writeToEach();
    assertThat(requests).as("requests before the first round").isEmpty();
    for (long waitedMs = 0; requests.isEmpty(); waitedMs += 10) {
      assertThat(waitedMs).isLessThan(intervalMs);
      cluster.runForMs(10);
    }

    long deadlineMs = cluster.nowMs() + intervalMs / 2;
    for (long before = 0; before < partitions; before = verifiedPartitions()) {
      assertThat(cluster.nowMs()).isLessThanOrEqualTo(deadlineMs);
      cluster.runForMs(50);
      assertThat(verifiedPartitions() - before).isLessThanOrEqualTo(logsPerStep);
    }
    assertThat(requests).extracting(Request::connection).containsOnly(requests.get(0).connection);
  }

  @Test
  void aRoundClosesItsConnectionAndSkipsIdleLogs() throws IOException {
    start(Map.of(), 100, "delete");
    writeToEach();
    cluster.runForMs(30_000);
    int openEnds = cluster.cluster().network.openEnds();
    cluster.runForMs(85_000);
    assertThat(verifiedPartitions()).isEqualTo(partitions);
    assertThat(cluster.cluster().network.openEnds()).isEqualTo(openEnds);

    long firstRoundMs = requests.get(0).sentMs;
    requests.clear();
    write(99, 1);
    cluster.runForMs(30_000);

    assertThat(verifiedOffset(99)).isEqualTo(2);
    assertThat(requests).hasSize(2); // the digest and its confirmation
    assertThat(requests.get(0).sentMs - firstRoundMs).isBetween(59_900L, 60_100L);
  }

  @Test
  void aThrottledFullPassDoesNotReadItsBacklogInOneBurst() throws IOException {
    start(
        Map.of("tidemark.scrub.interval.ms", "60000", "tidemark.scrub.bytes.per.second", "200000"),
        100,
        "delete");
    writeToEach();
    cluster.runForMs(90_000);
    int singleCallBytes = requests.get(0).bytes;
    requests.clear();
    cluster.runForMs(120_000);

    assertThat(requests).hasSizeGreaterThan(2 * partitions / 8);
    assertThat(requests).allMatch(request -> request.bytes < 8 * singleCallBytes);
  }

  @Test
  void aJoiningFollowerWaitsForNoRound() throws IOException {
    start(Map.of(INTERVAL, "3600000"), 100, "delete");
    writeToEach();
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr("a").size() == 1);
    cluster.broker(2).start();
    cluster.await(() -> cluster.isUnfenced(2) && cluster.follows(2, "a", 1));
    cluster.runForMs(1_000);

    assertThat(verifiedPartitions()).isEqualTo(partitions);
  }

  /** Together, the seeks for one request's logs take longer than its bytes would suggest. */
  @Test
  void aFollowerWithASlowDiskIsCompared() throws IOException {
    start(Map.of(INTERVAL, "3600000"), 100, "delete");
    writeToEach();
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    cluster.broker(2).start();
    cluster.await(() -> cluster.isUnfenced(2));
    cluster.broker(2).machine().slowAccess(400_000);

    cluster.runForMs(300_000);

    assertThat(verifiedPartitions()).isEqualTo(partitions);
  }

  @Test
  void requestsGrowAgainAfterATimeout() throws IOException {
    start(Map.of(INTERVAL, "300"), 100, "delete");
    write(0, 1);
    cluster.delayNextAccess(2, "a", 12_000);
    cluster.await(() -> !requests.isEmpty());
    IntStream.range(1, partitions).forEach(partition -> write(partition, 1));

    cluster.runForMs(15_000);

    assertThat(requests.get(1).sentMs - requests.get(0).sentMs).isBetween(10_000L, 11_000L);
    assertThat(verifiedPartitions()).isEqualTo(partitions);
    assertThat(requests).hasSizeLessThan(20);
  }
}
