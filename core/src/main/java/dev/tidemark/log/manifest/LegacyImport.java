package dev.tidemark.log.manifest;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Builds a manifest from the files that format versions 1 and 2 had in its place. They count until
 * the manifest is first written, so an import can be interrupted anywhere. All methods block.
 */
public final class LegacyImport {
  private static final String COMPACTED = "tidemark-compacted";
  private static final String PURGED = "tidemark-purged";
  private static final String EVICTED = "tidemark-evicted-producers";
  private static final String EXPECTED_END = "tidemark-expected-end";
  static final List<String> FILES = List.of(COMPACTED, PURGED, EVICTED, EXPECTED_END);

  /** An offset, the leader epoch of the record before it, and a CRC. */
  private static final int COMPACTED_BYTES = Long.BYTES + 2 * Integer.BYTES;

  private LegacyImport() {}

  /**
   * Keeps an entry of the old cleaner checkpoint, so that the log is not compacted from its start.
   */
  public static void importCleanerOffset(Directory partition, long offset) throws IOException {
    if (!partition.exists(ManifestFile.NAME)) {
      ManifestFile.write(partition, read(partition, offset));
    }
  }

  static ReplicaManifest read(Directory partition, long cleanerOffset) throws IOException {
    ReplicaManifest manifest =
        ReplicaManifest.EMPTY
            .withRebuilt(true)
            .withCompaction(compaction(partition, cleanerOffset));
    if (partition.exists(EXPECTED_END)) {
      long[] fields = numbersIn(partition, EXPECTED_END);
      manifest =
          manifest.withExpectedEnd(fields.length == 1 ? fields[0] : ReplicaManifest.UNKNOWN_END);
    }
    if (partition.exists(PURGED)) {
      long[] fields = numbersIn(partition, PURGED);
      manifest =
          manifest.withPurged(
              fields.length == 2 ? new PurgeMark(fields[0], fields[1]) : PurgeMark.UNKNOWN);
    }
    long[] evicted = partition.exists(EVICTED) ? numbersIn(partition, EVICTED) : new long[0];
    return evicted.length == 2
        ? new LogEdit.Evict(evicted[0], (int) evicted[1]).applyTo(manifest)
        : manifest;
  }

  private static CompactionState compaction(Directory partition, long cleanerOffset)
      throws IOException {
    ByteBuffer file =
        ByteBuffer.wrap(partition.exists(COMPACTED) ? partition.readAll(COMPACTED) : new byte[0]);
    if (file.limit() != COMPACTED_BYTES || !ManifestFile.hasValidCrc(file)) {
      return CompactionState.unmarked(cleanerOffset); // nothing ties the offset to these records
    }
    long horizon = file.getLong();
    long clean = cleanerOffset <= horizon ? cleanerOffset : 0;
    return new CompactionState(
        new CompactionMark(clean, 0, 0, horizon, file.getInt()), clean, 0, 0, horizon);
  }

  /** Empty if the file is damaged. */
  private static long[] numbersIn(Directory partition, String name) throws IOException {
    try {
      return Arrays.stream(new String(partition.readAll(name), UTF_8).strip().split(" ", -1))
          .mapToLong(Long::parseLong)
          .toArray();
    } catch (NumberFormatException e) {
      return new long[0];
    }
  }

  static void deleteFiles(Directory partition) throws IOException {
    for (String name : FILES) {
      if (partition.exists(name)) {
        partition.delete(name);
      }
    }
  }
}
