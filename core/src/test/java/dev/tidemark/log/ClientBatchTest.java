package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.batch.BatchRules;
import dev.tidemark.protocol.batch.DecompressionBudget;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientBatchTest {
  private static final BatchRules RULES =
      new BatchRules("t-0", false, 1000, false, 1000, 1000, -1, -1, 9, 3);

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void recordsWithWrongOffsetDeltasAreRenumberedInTheirOwnCodec(String codec) throws Exception {
    var builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(1000), Compression.of(codec).build(), TimestampType.CREATE_TIME, 0);
    builder.appendUncheckedWithOffset(1, new SimpleRecord(1, new byte[] {7}));
    builder.appendUncheckedWithOffset(1, new SimpleRecord(1, new byte[] {8}));
    ClientBatch batch = new ClientBatch(builder.build().buffer(), RULES);

    batch.validate(DecompressionBudget.of(1 << 20), 1);

    MemoryRecords stored = MemoryRecords.readableRecords(batch.validatedRecords());
    assertThat(stored.records())
        .extracting(record -> record.offset() + "=" + record.value().get())
        .containsExactly("0=7", "1=8");
    assertThat(stored.firstBatch().compressionType().name).isEqualTo(codec);
  }
}
