package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import java.io.IOException;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The retention of records with old timestamps. */
class BackfillTest {
  private static final String T = "t";
  private static final Map<String, String> CHECKS =
      Map.of("log.retention.check.interval.ms", "1000", "log.initial.task.delay.ms", "0");

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void movesAndFailoversNeitherShortenNorRestartTheRetention(long seed) throws IOException {
    assertThat(new Backfill(seed, null).run()).isEmpty();
  }

  private static void backfill(ClusterDriver cluster) {
    var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[1]));
    cluster.awaitResult(cluster.produce(1, ClusterDriver.produceRequest(T, -1, 5_000, records)));
  }

  private static long startOffset(ClusterDriver cluster) {
    return LinkedClusters.awaitLeader(cluster, T).log().logStartOffset();
  }

  private static Errors setTime(ClusterDriver cluster, ConfigResource.Type type, String value) {
    String name = type == ConfigResource.Type.TOPIC ? T : "";
    return cluster.configure(type, name, LogConfig.RETENTION_TIME, value);
  }

  @Test
  void aPromotedMirrorKeepsRecordsForAsLongAsItsSourceWould() throws IOException {
    LinkedClusters both = new LinkedClusters(CHECKS);
    both.source.create(T, ALL, "retention.ms", "60000");
    backfill(both.source);
    both.source.runForMs(30_000);
    both.createMirror(T, "retention.ms", "60000");
    both.awaitEqual(T);
    LinkedClusters.setState(both.mirror, T, "writable");

    both.mirror.runForMs(20_000);
    assertThat(startOffset(both.mirror)).isZero();
    both.mirror.runForMs(15_000);
    assertThat(startOffset(both.mirror)).isPositive();
  }

  @Test
  void aMirrorKeepsWhatItsSourceKeepsWhateverItsOwnRule() throws IOException {
    LinkedClusters both = new LinkedClusters(CHECKS);
    both.source.create(T, ALL);
    both.createMirror(T, LogConfig.RETENTION_TIME, "record");
    backfill(both.source);
    both.mirror.runForMs(10_000);
    assertThat(LinkedClusters.awaitLeader(both.mirror, T).highWatermark()).isPositive();
    assertThat(startOffset(both.mirror)).isZero();

    assertThat(setTime(both.source, ConfigResource.Type.TOPIC, "record")).isEqualTo(Errors.NONE);
    both.mirror.await(() -> startOffset(both.mirror) > 0);
  }

  private static LinkedClusters promotedUnderKafkasRule() throws IOException {
    LinkedClusters both = new LinkedClusters(CHECKS);
    assertThat(setTime(both.mirror, ConfigResource.Type.BROKER, "record")).isEqualTo(Errors.NONE);
    both.source.create(T, ALL);
    backfill(both.source);
    both.createMirror(T, "retention.ms", "60000");
    both.awaitEqual(T);
    LinkedClusters.setState(both.mirror, T, "writable");
    both.mirror.runForMs(40_000);
    assertThat(startOffset(both.mirror)).isZero();
    return both;
  }

  @Test
  void afterAPromotionTheClustersRuleAppliesOnlyToNewRecords() throws IOException {
    ClusterDriver promoted = promotedUnderKafkasRule().mirror;
    promoted.runForMs(25_000);
    long copiedEnd = startOffset(promoted);
    assertThat(copiedEnd).isPositive();

    backfill(promoted);
    promoted.runForMs(5_000);
    assertThat(startOffset(promoted)).isGreaterThan(copiedEnd);
  }

  @Test
  void aPromotedTopicsOwnRuleAppliesToCopiedRecordsToo() throws IOException {
    ClusterDriver promoted = promotedUnderKafkasRule().mirror;
    assertThat(setTime(promoted, ConfigResource.Type.TOPIC, "record")).isEqualTo(Errors.NONE);
    promoted.runForMs(5_000);
    assertThat(startOffset(promoted)).isPositive();
  }

  @Test
  void theReplayOfTheJournalAfterAKillDoesNotRestartTheRetention() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3, CHECKS);
    cluster.create(T, ALL, "retention.ms", "120000", "flush.messages", "1");
    backfill(cluster);
    backfill(cluster);
    ALL.forEach(id -> cluster.broker(id).kill());
    cluster.runForMs(60_000);
    ALL.forEach(id -> cluster.broker(id).start());

    cluster.runForMs(55_000);
    assertThat(startOffset(cluster)).isZero();
    cluster.runForMs(10_000);
    assertThat(startOffset(cluster)).isEqualTo(2);
  }

  @Test
  void aTopicInheritsKafkasRuleFromTheClusterUnlessItHasItsOwn() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3, CHECKS);
    cluster.create(T, ALL, LogConfig.RETENTION_TIME, "arrival");
    backfill(cluster);
    assertThat(setTime(cluster, ConfigResource.Type.BROKER, "now")).isNotEqualTo(Errors.NONE);
    assertThat(setTime(cluster, ConfigResource.Type.BROKER, "record")).isEqualTo(Errors.NONE);
    cluster.runForMs(5_000);
    assertThat(startOffset(cluster)).isZero();

    assertThat(setTime(cluster, ConfigResource.Type.TOPIC, null)).isEqualTo(Errors.NONE);
    cluster.await(() -> startOffset(cluster) == 1);
  }

  @Test
  void belowItsLevelTheConfigIsRejectedAndABackfillStays() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3, CHECKS);
    assertThat(
            cluster.setFeature(
                MetadataBootstrap.TIDEMARK_FEATURE, ClusterFeatures.UPGRADED_FORMAT_LEVEL))
        .isEqualTo(Errors.NONE);
    cluster.create(T, ALL);
    backfill(cluster);

    assertThat(setTime(cluster, ConfigResource.Type.TOPIC, "record"))
        .isEqualTo(Errors.INVALID_CONFIG);
    assertThat(setTime(cluster, ConfigResource.Type.BROKER, "record"))
        .isEqualTo(Errors.INVALID_CONFIG);
    cluster.runForMs(5_000);
    assertThat(startOffset(cluster)).isZero();
  }
}
