package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Reads the concatenated bytes of a replica's segments from its disk. */
public final class ReplicaLog {
  private ReplicaLog() {}

  /** Reads the log without the batches below {@code startOffset}. */
  public static ByteBuffer read(Directory logDir, String topic, int partition, long startOffset)
      throws IOException {
    ByteBuffer all = readSegments(logDir, topic, partition, startOffset);
    BatchHeader header = new BatchHeader();
    while (all.remaining() >= BatchHeader.SIZE
        && header.wrap(all, all.position()).lastOffset() < startOffset) {
      all.position(all.position() + (int) header.sizeInBytes());
    }
    return all.slice();
  }

  /** Reads the whole log; empty if the partition directory does not exist. */
  public static ByteBuffer read(Directory logDir, String topic, int partition) throws IOException {
    return readSegments(logDir, topic, partition, 0);
  }

  /**
   * Concatenates the segments, except those entirely below {@code startOffset}, which await
   * deletion and may be damaged.
   */
  private static ByteBuffer readSegments(
      Directory logDir, String topic, int partition, long startOffset) throws IOException {
    String name = topic + "-" + partition;
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    if (logDir.list().contains(name)) {
      Directory dir = logDir.directory(name);
      List<String> segments =
          dir.list().stream().filter(file -> file.endsWith(".log")).sorted().toList();
      for (String segment : segments) {
        if (Long.parseLong(segment.substring(0, segment.indexOf('.'))) <= startOffset) {
          all.reset();
        }
        all.write(dir.readAll(segment));
      }
    }
    return ByteBuffer.wrap(all.toByteArray());
  }
}
