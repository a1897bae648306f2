package dev.tidemark.controller.decision;

import dev.tidemark.metadata.RejectedException;
import dev.tidemark.shard.Failures;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Checks the size of a decision's records before they are appended. A request within all limits can
 * still produce oversized records, which the metadata log would treat as its own failure.
 */
public final class RecordLimits {
  private static final int MAX_BYTES = KafkaRaftClient.MAX_BATCH_SIZE_BYTES;
  private static final int BATCH_OVERHEAD_BYTES = 64;
  private static final int RECORD_OVERHEAD_BYTES = 16;

  private RecordLimits() {}

  /**
   * Returns the size in bytes. Throws {@link RejectedException} if the records cannot be stored in
   * one batch.
   */
  public static long check(List<ApiMessageAndVersion> records) {
    long bytes = BATCH_OVERHEAD_BYTES;
    for (ApiMessageAndVersion record : records) {
      bytes += RECORD_OVERHEAD_BYTES + size(record);
      if (bytes > MAX_BYTES) {
        throw new RejectedException(
            Errors.POLICY_VIOLATION,
            "The change needs more than %d bytes of metadata records. Send several requests."
                .formatted(MAX_BYTES));
      }
    }
    return bytes;
  }

  private static int size(ApiMessageAndVersion record) {
    return Failures.tryGet(
        () -> record.message().size(new ObjectSerializationCache(), record.version()),
        e -> {
          throw new RejectedException(
              Errors.INVALID_REQUEST, "The change cannot be stored: " + e.getMessage());
        });
  }
}
