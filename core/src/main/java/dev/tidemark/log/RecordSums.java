package dev.tidemark.log;

import static dev.tidemark.log.DigestScan.mix;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Adds the hashes of compacted records to a digest. Tombstones are left out, so that the sums do
 * not depend on purges; a missed one shows as the value that it should have deleted.
 */
final class RecordSums {
  private final DigestQuery query;
  private final long[] sums;
  private final CRC32C castagnoli = new CRC32C();
  private final CRC32 ieee = new CRC32();

  RecordSums(DigestQuery query, long[] sums) {
    this.query = query;
    this.sums = sums;
  }

  /** Call with an entire data batch in {@code buffer}. */
  void add(BatchHeader batch, ByteBuffer buffer) {
    int epoch = batch.leaderEpoch();
    BatchRecords.forEachRecord(
        buffer,
        batch.position(),
        (offset, timestampMs, key, value, headers) -> {
          if (value != null && offset >= query.startOffset() && offset < query.endOffset()) {
            sums[query.partOf(offset)] +=
                mix(mix(mix(offset, epoch), hash(key)), contentHash(timestampMs, value, headers));
          }
        });
  }

  private long contentHash(long timestampMs, ByteBuffer content, Header[] headers) {
    long hash = mix(hash(content), timestampMs);
    for (Header header : headers) {
      byte[] value = header.value();
      hash =
          mix(
              mix(hash, hash(UTF_8.encode(header.key()))),
              value == null ? 0 : hash(ByteBuffer.wrap(value)));
    }
    return hash;
  }

  private long hash(@Nullable ByteBuffer bytes) {
    if (bytes == null) {
      return 0;
    }
    castagnoli.reset();
    castagnoli.update(bytes.duplicate());
    ieee.reset();
    ieee.update(bytes.duplicate());
    return mix(castagnoli.getValue() << Integer.SIZE | ieee.getValue(), bytes.remaining());
  }
}
