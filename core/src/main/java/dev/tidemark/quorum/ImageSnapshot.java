package dev.tidemark.quorum;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.image.writer.ImageWriter;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.snapshot.SnapshotWriter;

/** Writes a metadata image to a Raft snapshot, grouping the records into batches. */
final class ImageSnapshot implements ImageWriter {
  private static final int RECORDS_PER_BATCH = 1000;

  private final SnapshotWriter<ApiMessageAndVersion> writer;
  private final List<ApiMessageAndVersion> buffered = new ArrayList<>();
  private boolean closed;

  ImageSnapshot(SnapshotWriter<ApiMessageAndVersion> writer) {
    this.writer = writer;
  }

  @Override
  public void write(ApiMessageAndVersion record) {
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
        writeBuffered();
        writer.freeze();
      }
    } finally {
      writer.close();
    }
  }
}
