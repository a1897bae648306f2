package dev.tidemark.sim.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.virtual.SeededRandomness;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** Draws records that a topic with {@link #LIMITS} must reject. */
public final class InvalidBatches {
  private static final int MAX_BYTES = 1_000;

  /** Far above any clock offset or jump of a run. */
  private static final long MAX_TIMESTAMP_DIFFERENCE_MS = 10_000_000_000L;

  /**
   * The topic configs that the invalid batches violate. Other batches stay within them, except for
   * the deliberately large ones.
   */
  public static final Map<String, String> LIMITS =
      Map.of(
          "max.message.bytes", String.valueOf(MAX_BYTES),
          "max.decompressed.message.bytes", String.valueOf(MAX_BYTES),
          "message.timestamp.after.max.ms", String.valueOf(MAX_TIMESTAMP_DIFFERENCE_MS),
          "message.timestamp.before.max.ms", String.valueOf(MAX_TIMESTAMP_DIFFERENCE_MS),
          "message.timestamp.type", "CreateTime");

  /** The errors with which a broker may reject these records. */
  static final Set<Errors> ERRORS =
      Set.of(
          Errors.INVALID_RECORD,
          Errors.CORRUPT_MESSAGE,
          Errors.MESSAGE_TOO_LARGE,
          Errors.INVALID_TIMESTAMP,
          Errors.RECORD_LIST_TOO_LARGE);

  private InvalidBatches() {}

  static @Nullable MemoryRecords draw(SeededRandomness randomness, long nowMs) {
    ByteBuffer valid = batch(Compression.NONE, nowMs, 1).buffer();
    int size = valid.remaining();
    return switch (randomness.nextInt(8)) {
      case 0 -> null;
      case 1 -> MemoryRecords.readableRecords(valid.limit(randomness.nextInt(size)));
      case 2 -> MemoryRecords.readableRecords(valid.put(size - 2, (byte) 1));
      case 3 ->
          MemoryRecords.readableRecords(
              ByteBuffer.allocate(2 * size).put(valid.duplicate()).put(valid).flip());
      case 4 -> batch(Compression.NONE, nowMs, MAX_BYTES);
      case 5 -> batch(Compression.lz4().build(), nowMs, 2 * MAX_BYTES);
      case 6 -> batch(Compression.NONE, nowMs + 2 * MAX_TIMESTAMP_DIFFERENCE_MS, 1);
      default -> batch(Compression.NONE, nowMs - 2 * MAX_TIMESTAMP_DIFFERENCE_MS, 1);
    };
  }

  private static MemoryRecords batch(Compression compression, long timestampMs, int valueBytes) {
    return MemoryRecords.withRecords(
        compression,
        new SimpleRecord(timestampMs, "invalid".getBytes(UTF_8), new byte[valueBytes]));
  }

  static boolean isAccepted(@Nullable ApiMessage response) {
    return response instanceof ProduceResponseData data
        && data.responses().stream()
            .flatMap(topic -> topic.partitionResponses().stream())
            .anyMatch(partition -> partition.errorCode() == Errors.NONE.code());
  }
}
