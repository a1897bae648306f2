package dev.tidemark.protocol.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.batch.BatchFilter.Disposition;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.function.LongPredicate;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecords.RecordFilter;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class BatchFilterTest {
  private static final long NOW_MS = 1_700_000_000_000L;
  private static final long RETENTION_MS = 60_000;
  private static final int BASE_TIMESTAMP_AT = 27;

  @Test
  void theOutputEqualsKafkasByteForByte() {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      ByteBuffer batch = randomBatch(random);
      for (int pass = 0; pass < 3; pass++) {
        long mask = random.nextInt(4) == 0 ? -1 : random.nextLong();
        LongPredicate retains = offset -> (mask >> offset & 1) == 1;
        ByteBuffer expected = filterWithKafka(batch, retains);
        batch = filter(batch, retains);
        assertThat(batch).as("seed %d, pass %d", seed, pass).isEqualTo(expected);
      }
    }
  }

  @Test
  void aTimestampBefore1970IsKept() {
    ByteBuffer batch = withCrc(twoRecords().putLong(BASE_TIMESTAMP_AT, -5_000));

    ByteBuffer filtered = filter(batch, offset -> offset == 1);

    assertThat(MemoryRecords.readableRecords(filtered).records())
        .extracting(Record::timestamp)
        .containsExactly(-5_000L);
  }

  @Test
  void aHeaderKeyThatIsNotUtf8IsKept() {
    ByteBuffer batch = twoRecords();
    withCrc(batch.put(batch.limit() - 2, (byte) 0xff));

    ByteBuffer filtered = filter(batch, offset -> offset == 1);

    assertThat(filtered.slice(filtered.limit() - 3, 3))
        .isEqualTo(batch.slice(batch.limit() - 3, 3));
  }

  /** The last three bytes are a header: the key's length, the key, and the null value. */
  private static ByteBuffer twoRecords() {
    Header[] headers = {new RecordHeader("h", null)};
    SimpleRecord record = new SimpleRecord(NOW_MS, new byte[1], new byte[1], headers);
    return MemoryRecords.withRecords(Compression.NONE, record, record).buffer();
  }

  private static ByteBuffer withCrc(ByteBuffer batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch.duplicate().position(BatchHeader.CRC_COVERS_FROM));
    return batch.putInt(BatchHeader.MAGIC_AT + 1, (int) crc.getValue());
  }

  private static ByteBuffer randomBatch(Random random) {
    MemoryRecordsBuilder builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(1024),
            RecordBatch.MAGIC_VALUE_V2,
            Compression.of(CompressionType.forId(random.nextInt(Codecs.HIGHEST_ID + 1))).build(),
            random.nextBoolean() ? TimestampType.CREATE_TIME : TimestampType.LOG_APPEND_TIME,
            random.nextInt(40),
            NOW_MS - 5,
            7,
            (short) 2,
            11,
            random.nextBoolean(),
            3);
    for (int i = random.nextInt(8); i >= 0; i--) {
      byte[] bytes = new byte[random.nextInt(1 << random.nextInt(14))];
      random.nextBytes(bytes);
      builder.append(
          random.nextInt(10) == 0 ? RecordBatch.NO_TIMESTAMP : NOW_MS - random.nextInt(100_000),
          new byte[i],
          random.nextInt(6) == 0 ? null : bytes,
          random.nextBoolean() ? new Header[0] : new Header[] {new RecordHeader("h", bytes)});
    }
    return builder.build().buffer();
  }

  private static ByteBuffer filter(ByteBuffer batch, LongPredicate retains) {
    BatchFilter.Rules rules =
        new BatchFilter.Rules() {
          @Override
          public Disposition dispositionOf(BatchFilter.Batch any) {
            return Disposition.RETAIN_HEADER;
          }

          @Override
          public boolean shouldRetain(
              BatchFilter.Batch any, long offset, ByteBuffer key, boolean isTombstone) {
            return retains.test(offset);
          }
        };
    return new BatchFilter(rules, 16).filter(batch.duplicate(), NOW_MS, RETENTION_MS);
  }

  private static ByteBuffer filterWithKafka(ByteBuffer batch, LongPredicate retains) {
    RecordFilter filter =
        new RecordFilter(NOW_MS, RETENTION_MS) {
          @Override
          protected BatchRetentionResult checkBatchRetention(RecordBatch any) {
            return new BatchRetentionResult(BatchRetention.RETAIN_EMPTY, false);
          }

          @Override
          protected boolean shouldRetainRecord(RecordBatch any, Record record) {
            return retains.test(record.offset());
          }
        };
    return MemoryRecords.readableRecords(batch.duplicate())
        .filterTo(filter, ByteBuffer.allocate(1024), Codecs.buffers(), Integer.MAX_VALUE)
        .outputBuffer()
        .flip();
  }
}
