package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import java.io.IOException;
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
    for (int i = 0; i < RECORDS; i++) {
      var record = new SimpleRecord(1_000 + i, new byte[10]);
      cluster.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
    }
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
}
