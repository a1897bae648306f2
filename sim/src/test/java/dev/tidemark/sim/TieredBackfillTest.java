package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TieredBackfillTest extends TieredFixture {
  private static final int RECORDS = 60;

  @ParameterizedTest
  @ValueSource(
      shorts = {ClusterFeatures.UPGRADED_FORMAT_LEVEL, ClusterFeatures.CURRENT_FORMAT_LEVEL})
  void aLateUploadNeitherShortensNorRestartsTheRetention(short level) throws IOException {
    cluster = new ClusterDriver(1, 3, BUCKET);
    boolean isCurrent = level == ClusterFeatures.CURRENT_FORMAT_LEVEL;
    if (!isCurrent) {
      assertThat(cluster.setFeature(MetadataBootstrap.TIDEMARK_FEATURE, level))
          .isEqualTo(Errors.NONE);
    }
    cluster.create(
        T,
        ALL,
        "internal.segment.bytes",
        "1000",
        "retention.ms",
        "60000",
        "local.retention.ms",
        "1");
    backfill(cluster);
    cluster.runForMs(30_000);
    assertThat(configure("remote.storage.enable", "true")).isEqualTo(Errors.NONE);

    cluster.runForMs(20_000);
    assertThat(localStart(cluster)).isEqualTo(RECORDS);
    assertThat(markIn(cluster).startOffset()).isZero();
    assertThat(cluster.offset(1, T, 1_050)).isEqualTo(50L);
    assertThat(objectKeys())
        .isNotEmpty()
        .allMatch(key -> (objectOf(key).arrivalMs() >= 0) == isCurrent);

    cluster.runForMs(15_000);
    assertThat(markIn(cluster).startOffset()).isEqualTo(RECORDS);
  }

  @ParameterizedTest
  @ValueSource(
      shorts = {ClusterFeatures.UPGRADED_FORMAT_LEVEL, ClusterFeatures.CURRENT_FORMAT_LEVEL})
  void aMirrorsCopyFromTheBucketNeitherShortensNorRestartsTheRetention(short level)
      throws IOException {
    LinkedClusters both = new LinkedClusters(BUCKET);
    cluster = both.mirror;
    if (level != ClusterFeatures.CURRENT_FORMAT_LEVEL) {
      assertThat(both.source.setFeature(MetadataBootstrap.TIDEMARK_FEATURE, level))
          .isEqualTo(Errors.NONE);
    }
    both.source.create(T, ALL, tiered("retention.ms", "60000", "local.retention.ms", "1"));
    backfill(both.source);
    cluster.runForMs(30_000);
    assertThat(localStart(both.source)).isEqualTo(RECORDS);
    both.createMirror(T, "retention.ms", "60000");
    cluster.await(() -> LinkedClusters.awaitLeader(cluster, T).highWatermark() == RECORDS);
    LinkedClusters.setState(cluster, T, "writable");

    cluster.runForMs(20_000);
    assertThat(localStart(cluster)).isZero();
    cluster.runForMs(15_000);
    assertThat(localStart(cluster)).isGreaterThanOrEqualTo(RECORDS);
  }

  @ParameterizedTest
  @ValueSource(
      shorts = {ClusterFeatures.UPGRADED_FORMAT_LEVEL, ClusterFeatures.CURRENT_FORMAT_LEVEL})
  void copiedRecordsKeepTheirRetentionInTheBucketOfAClusterWithKafkasRule(short level)
      throws IOException {
    LinkedClusters both =
        new LinkedClusters(bucketWith(Map.of(LogConfig.RETENTION_TIME, LogConfig.BY_RECORD)));
    cluster = both.mirror;
    if (level != ClusterFeatures.CURRENT_FORMAT_LEVEL) {
      assertThat(cluster.setFeature(MetadataBootstrap.TIDEMARK_FEATURE, level))
          .isEqualTo(Errors.NONE);
    }
    both.source.create(T, ALL, LogConfig.RETENTION_TIME, LogConfig.BY_ARRIVAL);
    backfill(both.source);
    both.createMirror(T, "retention.ms", "60000", "local.retention.ms", "1");
    both.awaitEqual(T);
    LinkedClusters.setState(cluster, T, "writable");
    assertThat(configure("remote.storage.enable", "true")).isEqualTo(Errors.NONE);

    cluster.runForMs(45_000);
    assertThat(localStart(cluster)).isGreaterThanOrEqualTo(RECORDS);
    assertThat(markIn(cluster).startOffset()).isZero();
    cluster.runForMs(20_000);
    assertThat(markIn(cluster).startOffset()).isGreaterThanOrEqualTo(RECORDS);
  }

  private static void backfill(ClusterDriver to) {
    for (int i = 0; i < RECORDS; i++) {
      var record = new SimpleRecord(1_000 + i, new byte[10]);
      to.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
    }
  }
}
