package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Scans the complete batches in a log's segments on disk. Each scan resumes where the last one stopped, so it reads only new batches. */
final class BatchChain {
  private static final String SEGMENT = ".log";

  private final BatchHeader header = new BatchHeader();
  private final ByteBuffer buffer = ByteBuffer.allocate(BatchHeader.SIZE);
  private final boolean readsRecords;
  private @Nullable String segment;
  private long position;
  private long endOffset;

  BatchChain() {
    this(false);
  }

  /** With {@code readsRecords}, a batch that fails its CRC gets a different identity. */
  BatchChain(boolean readsRecords) {
    this.readsRecords = readsRecords;
  }

  /** The identity of a batch. */
  record Link(long baseOffset, long lastOffset, int leaderEpoch, int crc) {}

  /** Reads the new batches that end below {@code offset}. Lists the directory only to find the next segment. */
  void readBelow(long offset, Directory folder, Consumer<Link> reader) throws IOException {
    Predicate<Link> below =
        batch -> {
          if (batch.lastOffset() >= offset) {
            return false;
          }
          reader.accept(batch);
          endOffset = batch.lastOffset() + 1;
          return true;
        };
    if (endOffset < offset && segment != null && folder.exists(segment)) {
      boolean unused = readSegment(folder, segment, below);
    }
    if (endOffset < offset) {
      readOn(folder, below);
    }
  }

  /** Reads to the end, or until {@code reader} rejects a batch, which the next scan then repeats. */
  void readOn(Directory folder, Predicate<Link> reader) throws IOException {
    List<String> segments =
        folder.list().stream().filter(name -> name.endsWith(SEGMENT)).sorted().toList();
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
      if (!readSegment(folder, name, reader)) {
        return;
      }
    }
  }

  private boolean readSegment(Directory folder, String name, Predicate<Link> reader)
      throws IOException {
    try (LogFile file = folder.open(name, OpenMode.READ)) {
      long size = file.size();
      while (size - position >= BatchHeader.SIZE) {
        int read = file.read(buffer.clear(), position);
        header.wrap(buffer.flip(), 0);
        if (read < BatchHeader.SIZE
            || header.sizeInBytes() < BatchHeader.SIZE
            || position + header.sizeInBytes() > size) {
          return true;
        }
        int crc = readsRecords && !isWhole(file) ? ~header.crc() : header.crc();
        Link link = new Link(header.baseOffset(), header.lastOffset(), header.leaderEpoch(), crc);
        if (!reader.test(link)) {
          return false;
        }
        position += header.sizeInBytes();
      }
      return true;
    }
  }

  private boolean isWhole(LogFile file) throws IOException {
    ByteBuffer batch = ByteBuffer.allocate((int) header.sizeInBytes());
    int unused = file.read(batch, position);
    return new BatchHeader().wrap(batch.flip(), 0).crcMatches();
  }
}
