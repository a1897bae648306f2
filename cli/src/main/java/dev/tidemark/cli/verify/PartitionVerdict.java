package dev.tidemark.cli.verify;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Locale;

/**
 * The result of {@code verify} for one partition. The component names are JSON fields; end offsets
 * are exclusive.
 *
 * @param status the worst status among the partition's problems
 * @param brokers the brokers whose replicas were read
 * @param comparedOffsets the number of offsets that two or more replicas have, with equal checksums
 * @param compactedOffsets the number of offsets that were checked on each replica but differ
 *     because of compaction
 */
public record PartitionVerdict(
    String topic,
    int partition,
    Status status,
    List<Integer> brokers,
    long startOffset,
    long endOffset,
    long comparedOffsets,
    long compactedOffsets,
    long bytesRead,
    List<Problem> problems) {
  /** The worst first. */
  public enum Status {
    /** A batch fails its own checks. */
    DAMAGED,
    /** Replicas have valid but different batches. */
    DIFFERENT,
    /** A replica could not be read. */
    INCOMPLETE,
    OK;

    @JsonValue
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** An offset range that is not known to be intact on these brokers. */
  public record Problem(
      Status status, List<Integer> brokers, long startOffset, long endOffset, String detail) {}
}
