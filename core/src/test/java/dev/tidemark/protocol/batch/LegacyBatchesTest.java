package dev.tidemark.protocol.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LegacyBatchesTest {
  private static ByteBuffer messages(int magic, CompressionType codec, TimestampType type) {
    var builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(1024), (byte) magic, Compression.of(codec).build(), type, 5, 999);
    builder.appendWithOffset(5, 200, null, new byte[100_000]);
    builder.appendWithOffset(7, -1, new byte[] {1}, null);
    builder.appendWithOffset(11, 100, new byte[0], new byte[] {2});
    return builder.build().buffer();
  }

  private static List<Object> contents(ByteBuffer batches) {
    List<Object> contents = new ArrayList<>();
    for (var record : MemoryRecords.readableRecords(batches).records()) {
      contents.add(
          Arrays.asList(record.offset(), record.timestamp(), record.key(), record.value()));
    }
    return contents;
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "GZIP", "SNAPPY", "LZ4"})
  void aConsumerReadsTheSameRecordsAfterTheConversion(CompressionType codec) throws IOException {
    for (int magic = 0; magic <= 2; magic++) {
      for (var type : List.of(TimestampType.CREATE_TIME, TimestampType.LOG_APPEND_TIME)) {
        ByteBuffer original = messages(magic, codec, type);

        ByteBuffer converted = LegacyBatches.convert(original, 0, 4);

        assertThat(contents(converted)).hasSize(3).isEqualTo(contents(original));
        assertThat(converted).isEqualTo(LegacyBatches.convert(original, 5, 4));
        assertThat(MemoryRecords.readableRecords(converted).batches())
            .allMatch(batch ->
                batch.isValid()
                    && batch.partitionLeaderEpoch() == 4
                    && batch.compressionType() == codec);
      }
    }
  }

  private static MemoryRecords zeros(int mebibytes) {
    SimpleRecord[] records = new SimpleRecord[mebibytes];
    Arrays.fill(records, new SimpleRecord(new byte[1 << 20]));
    return MemoryRecords.withRecords((byte) 1, Compression.lz4().build(), records);
  }

  @Test
  void oneCallDecompressesABoundedAmount() throws IOException {
    MemoryRecords set = zeros(17);
    ByteBuffer two =
        ByteBuffer.allocate(2 * set.sizeInBytes()).put(set.buffer()).put(set.buffer()).flip();

    assertThat(MemoryRecords.readableRecords(LegacyBatches.convert(two, 0, 0)).batches())
        .hasSize(1);
    assertThatThrownBy(() -> LegacyBatches.convert(zeros(129).buffer(), 0, 0))
        .hasMessageContaining("more than 128 MiB");
  }
}
