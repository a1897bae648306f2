package dev.tidemark.matrix;

import java.util.Locale;
import java.util.Map;

/** A kind of log that each client reads. Each is a topic of one partition. */
enum Log {
  PLAIN("Plain"),
  /** Compaction has removed the ends of segments, and all records of a leader epoch. */
  COMPACTED("Compacted"),
  /** Has committed and aborted transactions, and ends with a marker. */
  TRANSACTIONAL("Transactional"),
  /** DeleteRecords has moved its start into a batch of its second segment. */
  TRUNCATED("Truncated"),
  /** A restore of {@link #TRANSACTIONAL}, which ends where the last marker was. */
  RESTORED("Restored"),
  /** A restore of {@link #COMPACTED}, which later leaders have continued. */
  RESTORED_COMPACTED("Restored, compacted"),
  MIRRORED("Mirrored"),
  /** Its first segments are only in the bucket. */
  TIERED("Tiered");

  private final String title;

  Log(String title) {
    this.title = title;
  }

  String topic() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Whether Kafka can have this log without plugins or other programs. */
  boolean existsInKafka() {
    return compareTo(TRUNCATED) <= 0;
  }

  Map<String, String> configs() {
    String segmentBytes = "" + LogWriter.SEGMENT_BYTES;
    return this == TIERED
        ? Map.of(
            "segment.bytes", segmentBytes,
            "remote.storage.enable", "true",
            "local.retention.bytes", "1")
        : Map.of("segment.bytes", segmentBytes);
  }

  @Override
  public String toString() {
    return title;
  }
}
