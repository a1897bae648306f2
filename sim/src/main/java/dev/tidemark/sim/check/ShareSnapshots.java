package dev.tidemark.sim.check;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;

/**
 * Follows a partition of {@code __share_group_state}, whose records are needed from each key's
 * latest snapshot on.
 */
final class ShareSnapshots {
  private final Map<ByteBuffer, Long> latest = new HashMap<>();

  /** Adds a committed batch, and returns the first offset that is still needed. */
  long add(RecordBatch batch) {
    for (Record record : batch) {
      ByteBuffer key = ByteBuffer.wrap(Utils.toArray(record.key()));
      if (key.getShort(0) == new ShareSnapshotKey().apiKey()) {
        latest.compute(key, (same, before) -> record.hasValue() ? record.offset() : null);
      }
    }
    return latest.values().stream().min(Long::compare).orElse(batch.nextOffset());
  }
}
