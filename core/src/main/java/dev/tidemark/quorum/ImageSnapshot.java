package dev.tidemark.quorum;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.image.writer.ImageWriter;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.snapshot.SnapshotWriter;
import org.jspecify.annotations.Nullable;

/** Writes a metadata image to a Raft snapshot, grouping the records into batches. */
final class ImageSnapshot implements ImageWriter {
  private static final int RECORDS_PER_BATCH = 1000;

  private final SnapshotWriter<ApiMessageAndVersion> writer;
  private final List<ApiMessageAndVersion> buffered = new ArrayList<>();
  private final List<Map.Entry<String, ApiMessageAndVersion>> unordered = new ArrayList<>();
  private boolean closed;

  ImageSnapshot(SnapshotWriter<ApiMessageAndVersion> writer) {
    this.writer = writer;
  }

  @Override
  public void write(ApiMessageAndVersion record) {
    String key = sortKey(record);
    if (key != null) {
      unordered.add(Map.entry(key, record));
    } else {
      writeUnordered();
      buffer(record);
    }
  }

  /**
   * Returns the sort key of a config or credential record, and null for any other record. Kafka
   * keeps these in maps whose keys hash an enum, so their order differs between JVMs; sorting makes
   * an image always give the same bytes.
   */
  private static @Nullable String sortKey(ApiMessageAndVersion record) {
    if (record.message() instanceof ConfigRecord config) {
      return config.resourceType() + " " + config.resourceName() + " " + config.name();
    }
    return record.message() instanceof UserScramCredentialRecord user
        ? "scram " + user.mechanism() + " " + user.name()
        : null;
  }

  private void writeUnordered() {
    if (!unordered.isEmpty()) {
      unordered.sort(Map.Entry.comparingByKey());
      unordered.forEach(entry -> buffer(entry.getValue()));
      unordered.clear();
    }
  }

  private void buffer(ApiMessageAndVersion record) {
    buffered.add(record);
    if (buffered.size() == RECORDS_PER_BATCH) {
      writeBuffered();
    }
  }

  private void writeBuffered() {
    if (!buffered.isEmpty()) {
      writer.append(List.copyOf(buffered));
      buffered.clear();
    }
  }

  /**
   * Freezes the snapshot if {@code complete}, and otherwise discards it. Further calls have no
   * effect.
   */
  @Override
  public void close(boolean complete) {
    if (closed) {
      return;
    }
    closed = true;
    try {
      if (complete) {
        writeUnordered();
        writeBuffered();
        writer.freeze();
      }
    } finally {
      writer.close();
    }
  }
}
