package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scans the complete batches in a log's segments on disk. Each scan resumes where the last one
 * stopped, so it reads only new batches.
 */
final class BatchCursor {
  private static final String SEGMENT = ".log";

  private final BatchHeader header = new BatchHeader();
  private final ByteBuffer buffer = ByteBuffer.allocate(BatchHeader.SIZE);
  private final boolean readsRecords;
  private @Nullable String segment;
  private long position;
  private long endOffset;

  BatchCursor() {
    this(false);
  }

  /**
   * If {@code readsRecords} is set, CRCs are verified, and a corrupt batch gets a different {@code
   * BatchId} than the intact one.
   */
  BatchCursor(boolean readsRecords) {
    this.readsRecords = readsRecords;
  }

  /** The identity of a batch. */
  record BatchId(long baseOffset, long lastOffset, int leaderEpoch, int crc) {}

  /**
   * Reads the new batches that end below {@code offset}. Lists the directory only to find the next
   * segment.
   */
  void readBelow(long offset, Directory dir, Consumer<BatchId> reader) throws IOException {
    Predicate<BatchId> below =
        batch -> {
          if (batch.lastOffset() >= offset) {
            return false;
          }
          reader.accept(batch);
          endOffset = batch.lastOffset() + 1;
          return true;
        };
    if (endOffset < offset && segment != null && dir.exists(segment)) {
      boolean _ = readSegment(dir, segment, below);
    }
    if (endOffset < offset) {
      readMore(dir, below);
    }
  }

  /**
   * Reads to the end of the log, or until {@code reader} rejects a batch. The next scan starts with
   * the rejected batch.
   */
  void readMore(Directory dir, Predicate<BatchId> reader) throws IOException {
    List<String> segments =
        dir.list().stream().filter(name -> name.endsWith(SEGMENT)).sorted().toList();
    int at = segment == null ? 0 : segments.indexOf(segment);
    if (at < 0) {
      at = 0; // the segment was deleted: restart at the first one
      position = 0;
    }
    for (; at < segments.size(); at++) {
      String name = segments.get(at);
      if (!name.equals(segment)) {
        segment = name;
        position = 0;
      }
      if (!readSegment(dir, name, reader)) {
        return;
      }
    }
  }

  private boolean readSegment(Directory dir, String name, Predicate<BatchId> reader)
      throws IOException {
    try (LogFile file = dir.open(name, OpenMode.READ)) {
      long size = file.size();
      while (size - position >= BatchHeader.SIZE) {
        int read = file.read(buffer.clear(), position);
        header.wrap(buffer.flip(), 0);
        if (read < BatchHeader.SIZE
            || header.sizeInBytes() < BatchHeader.SIZE
            || position + header.sizeInBytes() > size) {
          return true;
        }
        int crc = readsRecords && !crcMatches(file) ? ~header.crc() : header.crc();
        BatchId id =
            new BatchId(header.baseOffset(), header.lastOffset(), header.leaderEpoch(), crc);
        if (!reader.test(id)) {
          return false;
        }
        position += header.sizeInBytes();
      }
      return true;
    }
  }

  private boolean crcMatches(LogFile file) throws IOException {
    ByteBuffer batch = ByteBuffer.allocate((int) header.sizeInBytes());
    int _ = file.read(batch, position);
    return new BatchHeader().wrap(batch.flip(), 0).crcMatches();
  }
}
